using System.Globalization;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// An idempotent producer for one partition. Sends a few batches at a time and retries unacknowledged ones in order. No batch may be lost,
/// duplicated or reordered, and no error may be fatal. Not thread-safe.
/// </summary>
internal sealed class IdempotentProducer(Clients clients, TopicPartition partition, Func<int, ProducerIdentity, int, byte[]> newBatch)
{
    private const int InFlightMax = 4;

    private readonly ClientLink _link = new(clients.Cluster.Nodes.Count);

    // The oldest unacknowledged batch and all after it. Later ones stay too, because a broker remembers only a few batches.
    private readonly List<Sent> _unacknowledged = [];
    private ProducerIdentity? _identity;
    private NodeId _to = clients.Any();
    private int _nextSequence;
    private int _waiting;
    private bool _isOver;
    private bool _hasLostItsPlace;
    private BrokerError? _lastError;

    /// <summary>True when all that was sent is acknowledged.</summary>
    public bool IsDone => _unacknowledged.Count == 0;

    /// <summary>Describes what it is waiting for, for failure messages.</summary>
    public string Condition => $"{partition}: {_unacknowledged.Count} batches not acknowledged by node {_to}, last error: {_lastError}";

    public void Begin() => RequestIdentity();

    /// <summary>Sends nothing new.</summary>
    public void End() => _isOver = true;

    private void RequestIdentity()
    {
        if (_isOver)
        {
            return;
        }

        NodeId to = _to;
        clients.Request(_link, to, b => b.InitProducer(null, CancellationToken.None), (end, response) =>
        {
            if (end == CallEnd.Responded && response!.IsOk)
            {
                _identity = response.Value;
                Round();
                return;
            }

            _to = clients.Next(end == CallEnd.Responded ? response!.Error : null);
            Later(RequestIdentity);
        });
    }

    private void Later(Action action) =>
        clients.Cluster.Scheduler.After(SimScheduler.Ms(clients.Random.Between(1, clients.Swarm.ProduceMsMax)), action);

    /// <summary>Resends the unacknowledged batches, adds new ones up to the in-flight limit, and waits for all responses.</summary>
    private void Round()
    {
        int count = (int)clients.Random.Between(1, InFlightMax);
        while (!_isOver && _unacknowledged.Count < count)
        {
            int records = (int)clients.Random.Between(1, 4);
            _unacknowledged.Add(new Sent(newBatch(records, _identity!.Value, _nextSequence), _nextSequence));
            _nextSequence += records;
        }

        Sent[] missing = [.. _unacknowledged.Where(s => !s.IsAcknowledged)];
        _waiting = missing.Length;
        foreach (Sent sent in missing)
        {
            clients.Produce(_link, _to, partition, sent.Batch, (end, outcome) => Ended(sent, end, outcome));
        }

        if (_waiting == 0 && !_isOver)
        {
            Later(Round);
        }
    }

    private void Ended(Sent sent, CallEnd end, ProduceOutcome outcome)
    {
        if (end == CallEnd.Responded && outcome.Error is null)
        {
            sent.IsAcknowledged = true;
        }
        else if (end == CallEnd.Responded)
        {
            _lastError = outcome.Error;
            RequireRetriable(outcome.Error!);
        }

        if (--_waiting > 0)
        {
            return;
        }

        if (_hasLostItsPlace)
        {
            _unacknowledged.Clear();
            (_hasLostItsPlace, _nextSequence) = (false, 0);
            Later(RequestIdentity);
            return;
        }

        while (_unacknowledged.Count > 0 && _unacknowledged[0].IsAcknowledged)
        {
            _unacknowledged.RemoveAt(0);
        }

        if (_unacknowledged.Count > 0)
        {
            _to = clients.Next(end == CallEnd.Responded ? outcome.Error : null);
        }

        Later(Round);
    }

    /// <summary>
    /// A sequence gap is allowed while an earlier batch is unwritten. Any other non-retriable error means that the broker lost state.
    /// </summary>
    private void RequireRetriable(BrokerError error)
    {
        bool isGap = error.Code is ErrorCode.OutOfOrderSequence or ErrorCode.UnknownProducer
            && _unacknowledged.Exists(s => !s.IsAcknowledged && s.Sequence == ExpectedOf(error));
        bool isPassing = error.Code is ErrorCode.OutcomeUnknown or ErrorCode.PartitionQuarantined or ErrorCode.UnknownTopicOrPartition;
        if (isGap || isPassing || ErrorCatalogue.Get(error.Code).IsRetriable)
        {
            return;
        }

        if (HasLostItsPlace(error) && clients.Cluster.Checks.Find(partition)!.MayHaveLost)
        {
            clients.Cluster.AllowedLosses.Allow(SimLossRule.MemoryDurability, partition, "a producer's sequence is gone");
            _hasLostItsPlace = true;
            return;
        }

        throw new SimViolation("ProducersGoOn", $"{partition}: an idempotent producer got {error}");
    }

    /// <summary>True for the errors after a power cut lost acknowledged batches. The producer then needs a new identity.</summary>
    public static bool HasLostItsPlace(BrokerError? error) => error?.Code is ErrorCode.OutOfOrderSequence or ErrorCode.UnknownProducer;

    private static int ExpectedOf(BrokerError error) =>
        error.Metadata.TryGetValue("expectedSequence", out string? text) ? int.Parse(text, CultureInfo.InvariantCulture) : -1;

    private sealed class Sent(byte[] batch, int sequence)
    {
        public byte[] Batch => batch;

        public int Sequence => sequence;

        public bool IsAcknowledged { get; set; }
    }
}
