using System.Buffers;
using System.Collections;
using System.Reflection;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using LogBroker.Kafka;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// A request for any call, made from its description: it names one topic and one group wherever it can, and destroys nothing.
/// </summary>
internal sealed record SampleRequests(string Topic, string Group, Guid TopicId)
{
    /// <summary>True to name the group as a transactional id also where a request works without one.</summary>
    public bool IsTransactional { get; init; }

    /// <summary>The messages of a gRPC call: one, or for a produce stream its opening and a batch.</summary>
    public IEnumerable<IMessage> Of(MethodDescriptor method) =>
        Enumerable.Range(0, method.Name is "Produce" or "Import" ? 2 : 1).Select(choice => Fill(method.InputType, choice));

    public IKafkaMessage Of(KafkaApi api) => api switch
    {
        KafkaApi.DeleteTopics => new DeleteTopicsRequest { TopicNames = [Topic + "-gone"], Topics = [new() { Name = Topic + "-gone" }] },
        KafkaApi.DeleteGroups => new DeleteGroupsRequest { GroupsNames = [Group + "-gone"] },
        KafkaApi.Metadata => new MetadataRequest { Topics = [new() { Name = Topic }] },
        KafkaApi.SaslHandshake => new SaslHandshakeRequest { Mechanism = "PLAIN" },

        // It creates a share group, whose name no consumer group could have afterwards.
        KafkaApi.AlterShareGroupOffsets => (IKafkaMessage)(this with { Group = Group + "-shared" }).Fill(TypeOf(api, "Request")),
        _ => (IKafkaMessage)Fill(TypeOf(api, "Request")),
    };

    public static Type TypeOf(KafkaApi api, string suffix) => typeof(KafkaApi).Assembly.GetType($"LogBroker.Kafka.{api}{suffix}")!;

    private static KafkaRecords TransactionalBatch()
    {
        var header = new byte[Protocol.BatchHeader.Bytes];
        header[Protocol.BatchHeader.MagicAt] = (byte)Protocol.BatchHeader.Magic;
        header[Protocol.BatchHeader.AttributesAt + 1] = (byte)Protocol.BatchHeader.TransactionalBit;
        return new KafkaRecords(new ReadOnlySequence<byte>(header));
    }

    private IMessage Fill(MessageDescriptor type, int choice = 0)
    {
        IMessage message = type.Parser.ParseFrom(ByteString.Empty);
        foreach (FieldDescriptor field in type.Fields.InDeclarationOrder())
        {
            object? value = field switch
            {
                { IsMap: true } or { Name: "error" or "held" or "filters" or "references" } => null,
                { Name: "transaction" } or { Name: "transactional_id", ContainingType.Name: "ProduceOpen" } when !IsTransactional => null,
                { RealContainingOneof: { } oneOf } when oneOf.Fields[choice] != field => null,
                { FieldType: FieldType.Message } => Fill(field.MessageType),
                { Name: "topic" or "topics" or "name" or "subject", FieldType: FieldType.String } => Topic,
                { Name: "group" or "queue" or "transactional_id" } => Group,
                { Name: "validate_only" } => true,
                _ => null,
            };
            if (value is not null && field.IsRepeated)
            {
                ((IList)field.Accessor.GetValue(message)).Add(value);
            }
            else if (value is not null)
            {
                field.Accessor.SetValue(message, value);
            }
        }

        return message;
    }

    private object Fill(Type type)
    {
        object message = Activator.CreateInstance(type)!;
        foreach (PropertyInfo field in type.GetProperties().Where(property => property.CanWrite))
        {
            Type? element = field.PropertyType.GetElementType();
            object? value = field.Name switch
            {
                "AcknowledgementBatches" => null,
                _ when element is { IsNested: true } => Fill(element),
                "Name" or "Topic" or "TopicName" or "ResourceName" or "SubscribedTopicNames" => Topic,
                "GroupId" or "Queue" or "GroupIds" or "Groups" or "GroupsNames" or "Key" or "CoordinatorKeys" => Group,
                "TransactionalId" when !IsTransactional && message is ProduceRequest or InitProducerIdRequest => null,
                "TransactionalId" or "TransactionalIds" => Group,
                "Records" when IsTransactional => TransactionalBatch(),
                "MemberId" when message is ShareFetchRequest or ShareAcknowledgeRequest => "member",
                "ShareSessionEpoch" when message is ShareAcknowledgeRequest => 1,
                "TopicId" => TopicId,
                "Partitions" or "PartitionIndexes" => 0,
                "ResourceType" => (sbyte)2,
                "Acks" => (short)1,
                "ValidateOnly" => true,
                _ => null,
            };
            if (value is not null && element is not null)
            {
                var array = Array.CreateInstance(element, 1);
                array.SetValue(value, 0);
                value = array;
            }

            field.SetValue(message, value ?? field.GetValue(message));
        }

        return message;
    }
}
