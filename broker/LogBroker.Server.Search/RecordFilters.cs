using System.Runtime.CompilerServices;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Queues;

namespace LogBroker.Server.Search;

/// <summary>
/// Evaluates the filters of readers, groups and queues. A filter matches what a search for it finds, and the records that the search
/// cannot decide (I15). Thread-safe.
/// </summary>
public sealed class RecordFilters(IBroker broker, SchemaDecoders decoders)
{
    private readonly ConditionalWeakTable<SearchExpression, IRecordMatcher> _matchers = [];

    /// <summary>Returns a filter for one scan. The query is prepared only once.</summary>
    public IScanFilter Open(SearchExpression query)
    {
        IRecordMatcher matcher = _matchers.GetValue(query, static q => SearchPlan.MatcherOf(q, ignoresCase: false));
        return query.Leaves.All(static leaf => leaf.Conditions.Any(static field => field.Part == SearchPart.Header))
            ? new HeaderFilter(matcher)
            : new DecodingFilter(matcher, DecodingMatcher.PartsOf(query.Conditions), broker.Schemas, decoders);
    }

    /// <summary>Tests only headers, so it needs no schema. It has no prefilter, which would read the values.</summary>
    private sealed class HeaderFilter(IRecordMatcher matcher) : IScanFilter
    {
        public bool MayMatch(ReadOnlySpan<byte> records) => true;

        public bool Matches(in RecordParts record) => matcher.Matches(record);

        public ValueTask<Result<bool>> MustRepeat(CancellationToken cancellation) => new(false);

        public void Dispose()
        {
        }
    }

    /// <summary>Tests keys and values that have a schema as JSON, and notes whether a schema was unknown.</summary>
    private sealed class DecodingFilter : IScanFilter
    {
        private readonly ISchemas _schemas;
        private readonly SchemaCatalog _catalogAtStart;
        private readonly DecodingMatcher _matcher;
        private SchemaId? _unknown;

        public DecodingFilter(IRecordMatcher matcher, SchemaParts withFields, ISchemas schemas, SchemaDecoders decoders)
        {
            _schemas = schemas;
            _catalogAtStart = schemas.Catalog;
            _matcher = new DecodingMatcher(matcher, decoders, withFields) { OnLookup = OnLookup };
        }

        public long DecodedBytes => _matcher.DecodedBytes;

        public bool IsUndecided => _matcher.IsUndecided;

        public string? DecodingProblem => _matcher.DecodingProblem;

        public bool MayMatch(ReadOnlySpan<byte> records) => _matcher.MayMatch(records);

        public bool Matches(in RecordParts record) => _matcher.Matches(record);

        public async ValueTask<Result<bool>> MustRepeat(CancellationToken cancellation)
        {
            if (_unknown is not { } id)
            {
                return false;
            }

            if (await _schemas.CatchUp(cancellation) is not null)
            {
                return new BrokerError(
                    ErrorCode.Busy, $"the filter needs schema {id}, which this node does not know; it waits until the controller responds");
            }

            return !ReferenceEquals(_schemas.Catalog, _catalogAtStart);
        }

        public void Dispose() => _matcher.Dispose();

        private void OnLookup(SchemaId id, Guid fingerprint)
        {
            if (fingerprint == Guid.Empty)
            {
                _unknown = id;
            }
        }
    }
}
