using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>The producer id and epochs that the controller gives this producer. Its partitions share them. Thread-safe.</summary>
internal sealed class ProducerIdentities(ProducerCore core)
{
    private readonly SemaphoreSlim _lock = new(1);
    private ProducerIdentity _identity = ProducerIdentity.None;
    private volatile LogBrokerException? _controllerError;

    /// <summary>The controller's error for InitProducer, such as a full disk; null after success or without a controller.</summary>
    public LogBrokerException? ControllerError => _controllerError;

    /// <summary>Obtains the identity that a partition needs and reschedules the partition. Never fails.</summary>
    public async Task AcquireAsync(PartitionQueue partition, TakeOutcome need)
    {
        if (core.TransactionalId is not null)
        {
            // A transactional producer gets a new epoch only when its transaction ends, so it cannot repair its sequence.
            core.Fence(core.Reports.FirstFailureEver ?? new LogBrokerException(
                ErrorCode.UnknownProducer, $"{partition.Topic}/{partition.Partition} has lost the sequence numbers of this transaction"));
            return;
        }

        try
        {
            partition.SetProducerIdentity(need == TakeOutcome.NeedsIdentity
                ? await GetAsync().ConfigureAwait(false)
                : await NextEpochAsync(partition).ConfigureAwait(false));
        }
        catch (LogBrokerException e)
        {
            partition.OnIdentityFailed(e);
        }
        catch (ObjectDisposedException e)
        {
            partition.OnIdentityFailed(new LogBrokerException(ErrorCode.ShuttingDown, "the client is disposed of", e));
        }
    }

    /// <summary>The identity for partitions that have none yet.</summary>
    private async ValueTask<ProducerIdentity> GetAsync()
    {
        await _lock.WaitAsync().ConfigureAwait(false);
        try
        {
            if (!_identity.Id.IsSome)
            {
                _identity = await InitAsync(new InitProducerRequest()).ConfigureAwait(false);
                LogEvents.ProducerBegan(core.Log, _identity.Id.Value, _identity.Epoch);
            }

            return _identity;
        }
        finally
        {
            _lock.Release();
        }
    }

    /// <summary>Returns an identity newer than a partition's: one that another partition already obtained, or a new epoch.</summary>
    private async ValueTask<ProducerIdentity> NextEpochAsync(PartitionQueue partition)
    {
        await _lock.WaitAsync().ConfigureAwait(false);
        try
        {
            ProducerIdentity old = partition.Identity;
            if (_identity == old)
            {
                _identity = await BumpEpochAsync(old).ConfigureAwait(false);
            }

            LogEvents.EpochBumped(core.Log, partition.Topic, partition.Partition, _identity.Id.Value, _identity.Epoch);
            return _identity;
        }
        finally
        {
            _lock.Release();
        }
    }

    private async Task<ProducerIdentity> BumpEpochAsync(ProducerIdentity old)
    {
        try
        {
            var request = new InitProducerRequest { ProducerId = old.Id.Value, ProducerEpoch = old.Epoch };
            return await InitAsync(request).ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.Reason is ErrorCode.UnknownProducer or ErrorCode.ProducerFenced)
        {
            // The cluster has forgotten the id, or another producer has taken it over. Get a new producer id.
            return await InitAsync(new InitProducerRequest()).ConfigureAwait(false);
        }
    }

    private async Task<ProducerIdentity> InitAsync(InitProducerRequest request)
    {
        var rules = new CallRules(null, IsRepeatable: true, NeedsController: true, AttemptTimeout: CallRules.QueryTimeout)
        {
            // A missing or unreachable controller is not recorded as an error, because the call is waiting for one anyway.
            OnRetry = why => _controllerError = why.Reason is ErrorCode.None or ErrorCode.NotLeader or ErrorCode.Timeout ? null : why,
        };
        (InitProducerResponse response, _) = await core.Calls.CallAsync(
            ProducerMethods.InitProducer, request, rules, CancellationToken.None).ConfigureAwait(false);
        _controllerError = null;
        return new ProducerIdentity(new ProducerId(response.ProducerId), (short)response.ProducerEpoch);
    }
}
