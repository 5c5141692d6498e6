using System.Buffers;
using System.Reflection;
using LogBroker.Kafka;

namespace LogBroker.Protocol.Tests;

/// <summary>Every generated message round-trips in every version, and invalid bytes are refused.</summary>
public sealed class MessageTests
{
    private delegate IKafkaMessage Reading(byte[] bytes, short version);

    private static readonly MethodInfo ReadOfType =
        typeof(MessageTests).GetMethod(nameof(ReadAll), BindingFlags.NonPublic | BindingFlags.Static)!;

    public static TheoryData<Type> Messages =>
    [
        .. typeof(IKafkaMessage).Assembly.GetExportedTypes()
            .Where(t => t.IsClass && t.IsAssignableTo(typeof(IKafkaMessage)))
            .OrderBy(t => t.Name, StringComparer.Ordinal),
    ];

    [Theory]
    [MemberData(nameof(Messages))]
    public void Every_message_round_trips(Type type)
    {
        Reading read = ReaderOf(type);
        foreach (short version in VersionsOf(type))
        {
            for (int seed = 0; seed < 50; seed++)
            {
                byte[] bytes = Write(MessageFiller.Fill(type, new Random(seed)), version);
                Assert.Equal(bytes, Write(read(bytes, version), version));
            }
        }
    }

    /// <summary>A reader refuses malformed input, and never allocates more than a full frame could need.</summary>
    [HeavyTheory]
    [MemberData(nameof(Messages))]
    public void Mutated_bytes_are_read_or_refused(Type type)
    {
        Reading read = ReaderOf(type);
        var random = new Random(17);
        foreach (short version in VersionsOf(type))
        {
            for (int seed = 0; seed < 100; seed++)
            {
                byte[] bytes = Write(MessageFiller.Fill(type, random), version);
                for (int changes = random.Next(1, 4); changes > 0 && bytes.Length > 0; changes--)
                {
                    bytes[random.Next(bytes.Length)] = random.Next(3) switch { 0 => 0xFF, 1 => 0x7F, _ => (byte)random.Next(256) };
                }

                long before = GC.GetAllocatedBytesForCurrentThread();
                try
                {
                    read(bytes, version);
                }
                catch (KafkaFormatException)
                {
                    // Expected for malformed input.
                }

                Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, (bytes.Length * 100) + 10_000);
            }
        }
    }

    [Fact]
    public void An_array_cannot_be_longer_than_the_message()
    {
        byte[] bytes = [0x7F, 0xFF, 0xFF, 0xFF, 0, 0, 0, 0];
        var exception = Assert.Throws<KafkaFormatException>(() => Int32Array(bytes));
        Assert.Contains("too early", exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_fragmented_message_is_read_like_a_contiguous_one()
    {
        var request = (FetchRequest)MessageFiller.Fill(typeof(FetchRequest), new Random(3));
        byte[] bytes = Write(request, FetchRequest.VersionMax);
        var reader = new KafkaReader(Pieces.Of(bytes, 3));
        Assert.Equal(bytes, Write(FetchRequest.Read(ref reader, FetchRequest.VersionMax), FetchRequest.VersionMax));
    }

    private static int[]? Int32Array(byte[] bytes) => new KafkaReader(new ReadOnlySequence<byte>(bytes)).Int32Array(isFlexible: false);

    private static Reading ReaderOf(Type type) => ReadOfType.MakeGenericMethod(type).CreateDelegate<Reading>();

    private static IKafkaMessage ReadAll<T>(byte[] bytes, short version)
        where T : IKafkaMessage<T>
    {
        var reader = new KafkaReader(new ReadOnlySequence<byte>(bytes));
        return T.Read(ref reader, version);
    }

    private static byte[] Write(IKafkaMessage message, short version)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(bytes);
        message.Write(ref writer, version);
        return bytes.WrittenSpan.ToArray();
    }

    private static IEnumerable<short> VersionsOf(Type type)
    {
        short min = (short)type.GetField("VersionMin")!.GetRawConstantValue()!;
        short max = (short)type.GetField("VersionMax")!.GetRawConstantValue()!;
        return Enumerable.Range(min, max - min + 1).Select(v => (short)v);
    }
}
