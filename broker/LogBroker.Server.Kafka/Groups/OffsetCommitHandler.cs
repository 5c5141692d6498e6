using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>OffsetCommit: stores a group's offsets, for members of every protocol and for non-members.</summary>
internal sealed class OffsetCommitHandler(IBroker broker) : KafkaHandler<OffsetCommitRequest, OffsetCommitResponse>(
    KafkaApi.OffsetCommit, OffsetCommitRequest.VersionMin, OffsetCommitRequest.VersionMax)
{
    private const short VersionWithEpochs = 9;
    private const short VersionWithIds = 10;

    protected override async ValueTask<OffsetCommitResponse?> RespondAsync(OffsetCommitRequest request, KafkaCall call)
    {
        string?[] names = NamesOf(request, call.Version);
        var topicErrors = new KafkaError[names.Length];
        if (Permissions.CheckGroup(call.Caller, request.GroupId) is not null)
        {
            return Respond(request, topicErrors, KafkaError.GroupAuthorizationFailed, []);
        }

        var offsets = new List<OffsetToStore>();
        for (int i = 0; i < names.Length; i++)
        {
            string? name = names[i];
            topicErrors[i] = name is null ? KafkaError.UnknownTopicId : KafkaErrors.Of(Permissions.CheckTopic(call.Caller, name));
            if (name is not null && topicErrors[i] == KafkaError.None)
            {
                offsets.AddRange(request.Topics[i].Partitions.Select(p => new OffsetToStore(
                    new TopicPartition(name, p.PartitionIndex), p.CommittedOffset, p.CommittedLeaderEpoch, p.CommittedMetadata ?? "")));
            }
        }

        var member = new ClassicIdentity(request.MemberId, request.GroupInstanceId);
        var commit = new ClassicCommit(request.GroupId, member, request.GenerationIdOrMemberEpoch, offsets)
        {
            SupportsEpochs = call.Version >= VersionWithEpochs,
        };
        (KafkaError error, KafkaError[] codes) = await broker.CommitUnlessShareGroupAsync(commit, call.Aborted);
        if (error == KafkaError.GroupIdNotFound && call.Version < VersionWithEpochs)
        {
            error = KafkaError.IllegalGeneration;
        }

        // Tools reset offsets by committing without a member id. Consumers with manual assignment commit the same way repeatedly, so only
        // the first is audited.
        bool isOffsetReset = request.MemberId.Length == 0 && error == KafkaError.None && codes.Contains(KafkaError.None);
        if (isOffsetReset && call.Client.LastAuditedGroup != request.GroupId)
        {
            call.Client.LastAuditedGroup = request.GroupId;
            IEnumerable<string> set = offsets.Where((_, i) => codes[i] == KafkaError.None).Select(o => $"{o.Partition}={o.Offset}");
            call.Caller.AuditChange($"set offsets of group {request.GroupId}: {string.Join(", ", set)}");
        }

        return Respond(request, topicErrors, error, codes);
    }

    /// <summary>The names of the topics; null for an id that no topic has.</summary>
    private string?[] NamesOf(OffsetCommitRequest request, short version)
    {
        TopicCatalog topics = broker.Topics;
        return [.. request.Topics.Select(t => version < VersionWithIds ? t.Name : topics.Find(new TopicId(t.TopicId))?.Name)];
    }

    private static OffsetCommitResponse Respond(OffsetCommitRequest request, KafkaError[] topicErrors, KafkaError error, KafkaError[] codes)
    {
        int next = 0;
        var topics = new OffsetCommitResponse.OffsetCommitResponseTopic[topicErrors.Length];
        for (int i = 0; i < topics.Length; i++)
        {
            KafkaError topicError = topicErrors[i];
            topics[i] = new()
            {
                Name = request.Topics[i].Name,
                TopicId = request.Topics[i].TopicId,
                Partitions = [.. request.Topics[i].Partitions.Select(p => new OffsetCommitResponse.OffsetCommitResponsePartition
                {
                    PartitionIndex = p.PartitionIndex,
                    ErrorCode = (short)(error != KafkaError.None ? error : topicError != KafkaError.None ? topicError : codes[next++]),
                })],
            };
        }

        return new OffsetCommitResponse { Topics = topics };
    }
}
