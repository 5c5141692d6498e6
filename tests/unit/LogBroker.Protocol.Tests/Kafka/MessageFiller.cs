using System.Buffers;
using System.Reflection;
using LogBroker.Kafka;

namespace LogBroker.Protocol.Tests;

/// <summary>Messages with random content. Nulls come only where the message allows them in all versions.</summary>
internal static class MessageFiller
{
    private static readonly NullabilityInfoContext Nullability = new();

    public static IKafkaMessage Fill(Type type, Random random) => (IKafkaMessage)Struct(type, random, 0);

    private static object Struct(Type type, Random random, int depth)
    {
        object value = Activator.CreateInstance(type)!;
        foreach (PropertyInfo property in type.GetProperties())
        {
            property.SetValue(value, Value(property, random, depth));
        }

        return value;
    }

    private static object? Value(PropertyInfo property, Random random, int depth)
    {
        bool mayBeNull;
        lock (Nullability)
        {
            mayBeNull = Nullability.Create(property).WriteState == NullabilityState.Nullable;
        }

        Type type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
        return mayBeNull && random.Next(4) == 0 ? null : Value(type, random, depth);
    }

    private static object Value(Type type, Random random, int depth)
    {
        if (type.IsArray)
        {
            var items = Array.CreateInstance(type.GetElementType()!, random.Next(depth > 3 ? 1 : 3));
            for (int i = 0; i < items.Length; i++)
            {
                items.SetValue(Value(type.GetElementType()!, random, depth + 1), i);
            }

            return items;
        }

        return Type.GetTypeCode(type) switch
        {
            TypeCode.Boolean => random.Next(2) == 0,
            TypeCode.Byte => (byte)random.Next(),
            TypeCode.SByte => (sbyte)random.Next(),
            TypeCode.Int16 => (short)random.Next(),
            TypeCode.Double => random.NextDouble(),
            TypeCode.UInt16 => (ushort)random.Next(),
            TypeCode.Int32 => random.Next(int.MinValue, int.MaxValue),
            TypeCode.Int64 => random.NextInt64(long.MinValue, long.MaxValue),
            TypeCode.String => new string('ä', random.Next(5)),
            _ when type == typeof(Guid) => new Guid(Enumerable.Range(0, 16).Select(_ => (byte)random.Next()).ToArray()),
            _ when type == typeof(KafkaRecords) => new KafkaRecords(new ReadOnlySequence<byte>(new byte[random.Next(200)])),
            _ => Struct(type, random, depth),
        };
    }
}
