using LogBroker.Server.Configuration;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>The handlers for metadata and administration.</summary>
internal static class KafkaAdminHandlers
{
    /// <summary>One handler for each API. Also registers them for requests that other nodes forward.</summary>
    public static IReadOnlyList<IKafkaHandler> Of(KafkaHandlerSettings settings)
    {
        var cluster = new KafkaCluster(settings.Broker, settings.ListenerName);
        var node = new KafkaNodeConfigs(settings.Broker, settings.Config, settings.Authenticator.Options);
        var consumerGroups = new ConsumerGroupConfigs(settings.Config);
        string directory = Path.GetFullPath(settings.Config.Text(ConfigTable.DataDirectory));
        var creation = new CreateTopicsHandler(settings.Broker);
        IKafkaHandler[] handlers =
        [
            new MetadataHandler(cluster, settings.AutoCreatesTopics ? new TopicAutoCreation(creation) : null),
            new DescribeClusterHandler(cluster),
            new DescribeTopicPartitionsHandler(cluster),
            creation,
            new DeleteTopicsHandler(settings.Broker),
            new CreatePartitionsHandler(settings.Broker),
            new DescribeConfigsHandler(cluster, node, consumerGroups),
            new IncrementalAlterConfigsHandler(settings.Broker, consumerGroups),
            new AlterConfigsHandler(settings.Broker, consumerGroups),
            new ListConfigResourcesHandler(cluster),
            new DescribeLogDirsHandler(cluster, directory),
            new AlterReplicaLogDirsHandler(cluster, directory),
            new DescribeQuorumHandler(cluster, settings.Time),
            new ElectLeadersHandler(cluster),
            new AlterPartitionReassignmentsHandler(cluster),
            new ListPartitionReassignmentsHandler(cluster),
            new DescribeAclsHandler(settings.Broker),
            new CreateAclsHandler(settings.Broker),
            new DeleteAclsHandler(settings.Broker),
            new DescribeUserScramCredentialsHandler(settings.Broker),
            new AlterUserScramCredentialsHandler(settings.Broker),
            new DescribeClientQuotasHandler(settings.Broker),
            new AlterClientQuotasHandler(settings.Broker),
        ];
        if (settings.ListenerName == Listener.DefaultName)
        {
            ForwardedRequests.Serve(settings.Broker, settings.Authenticator, handlers);
        }

        return handlers;
    }
}
