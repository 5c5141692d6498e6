using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using LogBroker.Protocol;

namespace LogBroker.HttpApi;

/// <summary>
/// The position of an event stream: the topic's id and the next offset of each partition, as in <c>5f0c…/0:17,1:4</c>. The topic's id
/// keeps a client from skipping records of a topic that was created again. A client may leave it out.
/// </summary>
internal sealed record EventId(string? TopicId, SortedDictionary<int, long> Offsets)
{
    public static EventId Parse(string text)
    {
        int slash = text.IndexOf('/');
        var id = new EventId(slash < 0 ? null : text[..slash], []);
        foreach (string pair in text[(slash + 1)..].Split(','))
        {
            if (pair.Split(':') is not [var first, var second]
                || !int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || !long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
                || !id.Offsets.TryAdd(partition, offset))
            {
                throw new ArgumentException(
                    $"Last-Event-ID is {ShownValue.Of(text)}; it must be the id of an event, or partitions and offsets such as 0:17,1:4");
            }
        }

        return id;
    }

    /// <summary>Appends the field <c>id</c> and the empty line that ends an event.</summary>
    public void EndEvent(IBufferWriter<byte> output)
    {
        output.Write("id: "u8);
        Encoding.UTF8.GetBytes(TopicId, output);
        char separator = '/';
        foreach (var (partition, offset) in Offsets)
        {
            Utf8.TryWrite(output.GetSpan(32), CultureInfo.InvariantCulture, $"{separator}{partition}:{offset}", out int length);
            output.Advance(length);
            separator = ',';
        }

        output.Write("\n\n"u8);
    }
}
