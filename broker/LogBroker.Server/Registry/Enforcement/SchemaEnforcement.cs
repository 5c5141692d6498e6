using System.Runtime.CompilerServices;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Search;

namespace LogBroker.Server.Registry;

/// <summary>Keeps the check of each topic that enforces its schema, until the topic or the registry changes. Thread-safe.</summary>
internal sealed class SchemaEnforcement(IBroker broker) : IRecordChecks
{
    private readonly SchemaDecoders _decoders = new(broker);
    private readonly ConditionalWeakTable<TopicInfo, TopicCheck> _checks = [];

    public IRecordCheck Of(TopicInfo topic)
    {
        SchemaCatalog catalog = broker.Schemas.Catalog;
        if (!_checks.TryGetValue(topic, out TopicCheck? check) || !ReferenceEquals(check.Catalog, catalog))
        {
            check = new TopicCheck(topic, catalog, _decoders);
            _checks.AddOrUpdate(topic, check);
        }

        return check.MayMatchPatterns ? new TimedBatchCheck(check) : check;
    }

    private sealed class TopicCheck(TopicInfo topic, SchemaCatalog catalog, SchemaDecoders decoders) : IRecordCheck
    {
        private readonly SubjectCheck? _key =
            topic.Config.RequiresKeySchema ? new SubjectCheck(topic, isKey: true, catalog, decoders) : null;

        private readonly SubjectCheck? _value =
            topic.Config.RequiresValueSchema || topic.Config.ValidatesContent ? new(topic, isKey: false, catalog, decoders) : null;

        public SchemaCatalog Catalog => catalog;

        public bool MayMatchPatterns => _key?.ChecksJson == true || _value?.ChecksJson == true;

        public string? FindFault(in RecordParts record) =>
            _key?.FindFault(record.Key, record.LastHeader("__key_schema_id"u8))
            ?? _value?.FindFault(record.Value, record.LastHeader("__value_schema_id"u8));
    }
}
