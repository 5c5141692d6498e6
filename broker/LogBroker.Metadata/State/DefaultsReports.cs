using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>Stores the nodes' configured defaults: on the controller, and on a single node before it hosts any topic.</summary>
public static class DefaultsReports
{
    /// <summary>Commits this node's report and a member's, and what follows from them.</summary>
    public static async Task<BrokerError?> Store(
        LocalNode self, MetadataState state, NodeRegistration? registration, Func<MetadataRecord[], Task<BrokerError?>> commit)
    {
        MetadataRecord[] records = state.RecordsForDefaults(self.Id, registration);
        if (records.Length == 0)
        {
            return null;
        }

        BrokerError? error = await commit(records);
        if (error is null && records[0] is MetadataRecord.FeatureUsed used)
        {
            ControlLog.FeatureUsed(self.Log, used.Feature.Name);
        }

        return error;
    }
}
