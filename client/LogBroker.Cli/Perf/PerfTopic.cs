using System.Security.Cryptography;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The temporary topic of one <c>perf</c> run. Its name is random, so that runs on several machines do not meet.</summary>
internal sealed class PerfTopic(CommandContext context, LogBrokerClient client)
{
    public const string Prefix = "logbroker-perf-";

    private bool _mayExist;

    public string Name { get; } = Prefix + RandomNumberGenerator.GetHexString(12, lowercase: true);

    /// <summary>Creates the topic, unless the caller would not be allowed to delete it.</summary>
    public async Task<TopicDescription> CreateAsync(PerfSettings settings, CancellationToken ct)
    {
        await client.Topics.CreateAsync(Name, Configure, validateOnly: true, ct);
        await DeleteAsync(validateOnly: true, ct);
        _mayExist = true;

        // Not cancelled by Ctrl-C: the deletion could otherwise overtake the creation.
        return await client.Topics.CreateAsync(Name, Configure, validateOnly: false, CancellationToken.None);

        void Configure(TopicSpec spec)
        {
            spec.Partitions = settings.Partitions;
            spec.ReplicationFactor = settings.ReplicationFactor;
            foreach ((string key, string value) in settings.TopicConfig)
            {
                spec.Config[key] = value;
            }
        }
    }

    /// <summary>Deletes the topic. A failure is printed instead of thrown, so that it does not hide the error that ended the run.</summary>
    public async Task<bool> TryRemoveAsync()
    {
        if (!_mayExist)
        {
            return true;
        }

        try
        {
            await DeleteAsync(validateOnly: false, CancellationToken.None);
            context.Info($"deleted topic {Name}");
            return true;
        }
        catch (LogBrokerException e)
        {
            context.Error($"topic {Name} may be left: {ErrorText.Of(e, context)}", $"delete it with: logbroker topic delete {Name} --yes");
            return false;
        }
    }

    private async Task DeleteAsync(bool validateOnly, CancellationToken ct)
    {
        try
        {
            await client.Topics.DeleteAsync(Name, topicId: null, validateOnly, ct);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
        {
            // The broker checks the permission first.
        }
    }
}
