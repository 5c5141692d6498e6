using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Server.Metrics;

/// <summary>
/// This node's samples, in memory. A group or queue that moves to another node keeps its history here until that has aged out, so that the
/// nodes' histories add up without a gap. A writer holds <see cref="Lock"/> from <see cref="Begin"/> to <see cref="End"/>. The queries are
/// thread-safe.
/// </summary>
/// <param name="intervalMs">The length of a slot.</param>
public sealed class SampleStore(long intervalMs)
{
    /// <summary>An array takes 504 bytes. Beyond this number, further measures have only their latest value.</summary>
    private const int ArraysMax = 40_000;

    /// <summary>A late sample stands for up to this many slots. After a longer pause the missed slots are unknown.</summary>
    private const int LateSlotsMax = 3;

    /// <summary>Limits the subjects that are kept only for their history.</summary>
    private const int AbsentMax = 5_000;

    private readonly Dictionary<(SampleKind Kind, string Name, string Topic), SampleSubject> _subjects = [];
    private int _arraysLeft = ArraysMax;
    private long _firstSlot;
    private long _previousSlot;
    private long _slot;
    private bool _wasCleared;

    internal Lock Lock { get; } = new();

    /// <summary>True during the first sample after the history was discarded. A new subject is then no new topic.</summary>
    internal bool HasJustRestarted => _wasCleared && _previousSlot == 0;

    /// <summary>Starts the sample of a slot. Returns false if it has one already. A clock that was set back discards everything.</summary>
    internal bool Begin(long slot)
    {
        if (slot < _slot - LateSlotsMax)
        {
            _subjects.Clear();
            _arraysLeft = ArraysMax;
            _slot = 0;
            _wasCleared = true;
        }

        if (slot <= _slot)
        {
            return false;
        }

        _firstSlot = slot - _slot <= LateSlotsMax ? _slot + 1 : slot;
        _previousSlot = _slot;
        _slot = slot;
        return true;
    }

    /// <summary>Finds or adds a subject. One of another generation is replaced.</summary>
    internal SampleSubject Find(SampleKind kind, string name, string topic, int generation = 0)
    {
        if (_subjects.TryGetValue((kind, name, topic), out SampleSubject? subject) && subject.Generation != generation)
        {
            Remove(subject);
            subject = null;
        }

        if (subject is null)
        {
            _subjects[(kind, name, topic)] = subject = new SampleSubject(kind, name, topic) { Generation = generation };
        }
        else if (subject.LastSlot != _previousSlot)
        {
            subject.ForgetTotals();
        }

        return subject;
    }

    /// <summary>Adds a subject's sample: a value for each of <see cref="SampleMeasures.Of"/>.</summary>
    internal void Add(SampleSubject subject, params ReadOnlySpan<double> values)
    {
        SampleMeasure[] measures = SampleMeasures.Of(subject.Kind);

        // The node's own history is exempt from the limit.
        int unlimited = measures.Length;
        ref int arraysLeft = ref subject.Kind == SampleKind.Node ? ref unlimited : ref _arraysLeft;
        for (int i = 0; i < measures.Length; i++)
        {
            subject.Rings[i].Add(values[i], SampleMeasures.SummaryOf(measures[i]), subject.LastSlot, _firstSlot, _slot, ref arraysLeft);
        }

        subject.LastSlot = _slot;
    }

    /// <summary>Completes a sample, and removes deleted topics and expired subjects.</summary>
    internal void End()
    {
        int absent = 0;
        foreach (SampleSubject subject in _subjects.Values)
        {
            if (subject.LastSlot != _slot
                && (subject.Kind == SampleKind.Topic || _slot - subject.LastSlot >= SampleRing.SlotsKept || ++absent > AbsentMax))
            {
                Remove(subject);
            }
        }
    }

    /// <summary>Lists the subjects of the last sample. The request must be valid.</summary>
    public ListLatestSamplesResponse Latest(ListLatestSamplesRequest request, Func<SampleSubject, bool> isVisible)
    {
        var response = new ListLatestSamplesResponse();
        lock (Lock)
        {
            SampleSubject[] subjects =
            [
                .. Select(request.Kind, request.Topic)
                    .Where(s => s.LastSlot == _slot && (request.Name.Length == 0 || s.Name == request.Name) && isVisible(s)),
            ];
            response.Names.AddRange(Array.ConvertAll(subjects, s => s.Name));
            response.Topics.AddRange(Array.ConvertAll(subjects, s => s.Topic));
            if (request.Kind == SampleKind.Group)
            {
                response.HeldBack.AddRange(Array.ConvertAll(subjects, s => s.HeldBack));
            }

            foreach (SampleMeasure measure in request.Measures)
            {
                int ring = RingOf(request.Kind, measure);
                SampleSummary summary = SampleMeasures.SummaryOf(measure);
                bool isHidden = IsHidden(request.Kind, measure, isVisible);
                response.Columns.Add(new LatestSampleColumn
                {
                    Values = { Array.ConvertAll(subjects, s => isHidden ? double.NaN : s.Rings[ring].Current(summary, _slot)) },
                    Slopes =
                    {
                        measure != SampleMeasure.Lag ? []
                            : isHidden ? [float.NaN]
                            : Array.ConvertAll(subjects, s => (float)(s.Rings[ring].Slope(_slot, s.SlotBeforeReset) * 1000 / intervalMs)),
                    },
                });
            }
        }

        return response;
    }

    /// <summary>Returns the history of each name, summed over its visible topics, or else one total. The request must be valid.</summary>
    public GetSampleHistoryResponse History(GetSampleHistoryRequest request, Func<SampleSubject, bool> isVisible)
    {
        int slots = request.Coarse ? SampleRing.SlotsPerCoarsePoint : 1;
        HashSet<string> names = [.. request.Names];
        lock (Lock)
        {
            ILookup<string, SampleSubject> byName = Select(request.Kind, request.Topic)
                .Where(s => (names.Count == 0 ? !TopicName.IsInternal(s.Topic) : names.Contains(s.Name)) && isVisible(s))
                .ToLookup(s => names.Count == 0 ? "" : s.Name);
            return new GetSampleHistoryResponse
            {
                EndMs = _slot / slots * slots * intervalMs,
                StepMs = slots * intervalMs,
                Series =
                {
                    from name in request.Names.DefaultIfEmpty("")
                    from measure in request.Measures
                    let subjects = IsHidden(request.Kind, measure, isVisible) ? [] : byName[name]
                    select Combine(subjects, request, measure, (_slot / slots) - SampleRing.Points + 1),
                },
            };
        }
    }

    private static int RingOf(SampleKind kind, SampleMeasure measure) => Array.IndexOf(SampleMeasures.Of(kind), measure);

    /// <summary>A node's lag is that of all its groups, so the caller must see them all.</summary>
    private bool IsHidden(SampleKind kind, SampleMeasure measure, Func<SampleSubject, bool> isVisible) =>
        kind == SampleKind.Node && measure == SampleMeasure.Lag && !Select(SampleKind.Group, "").All(isVisible);

    private SampleSeries Combine(
        IEnumerable<SampleSubject> subjects, GetSampleHistoryRequest request, SampleMeasure measure, long firstPoint)
    {
        int ring = RingOf(request.Kind, measure);
        bool isMax = SampleMeasures.SummaryOf(measure) == SampleSummary.Max;
        float[]? points = null;
        foreach (SampleSubject subject in subjects)
        {
            points ??= [.. Enumerable.Repeat(float.NaN, SampleRing.Points)];

            // The node to which a subject has moved reports the coarse point of the move.
            bool hasMoved = request.Coarse && subject.LastSlot != _slot;
            long endPoint = hasMoved ? (subject.LastSlot + 1) / SampleRing.SlotsPerCoarsePoint : long.MaxValue;
            for (int i = 0; i < points.Length && firstPoint + i < endPoint; i++)
            {
                float value = subject.Rings[ring].At(firstPoint + i, request.Coarse, subject.LastSlot);
                if (!float.IsNaN(value))
                {
                    points[i] = float.IsNaN(points[i]) ? value : isMax ? Math.Max(points[i], value) : points[i] + value;
                }
            }
        }

        return new SampleSeries { Values = { points ?? [] } };
    }

    private IEnumerable<SampleSubject> Select(SampleKind kind, string topic) =>
        _subjects.Values.Where(s => s.Kind == kind && (topic.Length == 0 || s.Topic == topic));

    private void Remove(SampleSubject subject)
    {
        _arraysLeft += subject.Rings.Count(ring => ring.HasArray);
        _subjects.Remove((subject.Kind, subject.Name, subject.Topic));
    }
}
