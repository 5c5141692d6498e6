namespace LogBroker.Server.Metrics;

/// <summary>
/// The history of one measure: the last 60 samples, and 60 coarse points of 12 samples each. A slot is the number of a sample since 1970.
/// A value that never changes needs no array, so idle topics and groups cost little. NaN means unknown. Not thread-safe.
/// </summary>
internal struct SampleRing
{
    public const int Points = 60;
    public const int SlotsPerCoarsePoint = 12;
    public const int SlotsKept = Points * SlotsPerCoarsePoint;

    /// <summary>The samples, and after them the coarse points. Null while only <see cref="Latest"/> is known.</summary>
    private float[]? _points;

    /// <summary>All samples since this slot equal <see cref="Latest"/>.</summary>
    private long _changedSlot;

    public double Latest { get; private set; }

    public readonly bool HasArray => _points is not null;

    /// <summary>Adds a sample for the slots from <paramref name="first"/> to <paramref name="slot"/>.</summary>
    /// <param name="value">The sample.</param>
    /// <param name="summary">The way in which samples become a coarse point.</param>
    /// <param name="last">The slot of the previous sample; 0 for none. Slots between it and <paramref name="first"/> are unknown.</param>
    /// <param name="first">The first slot that the sample covers.</param>
    /// <param name="slot">The current slot.</param>
    /// <param name="arraysLeft">The number of arrays that may still be allocated. Without one, a change discards the history.</param>
    public void Add(double value, SampleSummary summary, long last, long first, long slot, ref int arraysLeft)
    {
        bool hasChanged = last + 1 != first || !value.Equals(Latest);
        if (hasChanged && _points is null && last > 0 && !double.IsNaN(Latest) && summary != SampleSummary.NoHistory && arraysLeft > 0)
        {
            arraysLeft--;
            Allocate(last);
        }

        Latest = value;
        if (hasChanged)
        {
            _changedSlot = first;
        }

        if (_points is null)
        {
            return;
        }

        if (slot - _changedSlot >= SlotsKept)
        {
            arraysLeft++;
            _points = null;
            return;
        }

        for (long at = Math.Max(last + 1, slot - SlotsKept); at <= slot; at++)
        {
            _points[at % Points] = at < first ? float.NaN : (float)value;
            long point = at / SlotsPerCoarsePoint;
            _points[Points + (point % Points)] = (float)Summarize(summary, point * SlotsPerCoarsePoint, at);
        }
    }

    /// <summary>Returns a sample, or a coarse point by its number, given the slot of the last sample.</summary>
    public readonly float At(long number, bool isCoarse, long last)
    {
        int slots = isCoarse ? SlotsPerCoarsePoint : 1;
        if (number > last / slots || number <= (last / slots) - Points)
        {
            return float.NaN;
        }

        if (_points is not null)
        {
            return _points[(isCoarse ? Points : 0) + (number % Points)];
        }

        return number >= _changedSlot / slots ? (float)Latest : float.NaN;
    }

    /// <summary>Returns the current value: a rate or maximum over the last 12 samples, or else the last sample.</summary>
    public readonly double Current(SampleSummary summary, long last) =>
        _points is null || summary == SampleSummary.Last ? Latest : Summarize(summary, last - SlotsPerCoarsePoint + 1, last);

    /// <summary>
    /// Returns the change per slot, by least squares, over those of the last 12 samples that follow the slot <paramref name="after"/>; NaN
    /// with fewer than three samples.
    /// </summary>
    public readonly double Slope(long last, long after = 0)
    {
        if (_points is null)
        {
            return last - _changedSlot >= 2 && !double.IsNaN(Latest) ? 0 : double.NaN;
        }

        double count = 0;
        double sumX = 0;
        double sumY = 0;
        double sumXx = 0;
        double sumXy = 0;
        for (int x = 0; x > -SlotsPerCoarsePoint && last + x > after; x--)
        {
            double y = (double)_points[(last + x) % Points] - (float)Latest;
            if (!double.IsNaN(y))
            {
                count++;
                sumX += x;
                sumY += y;
                sumXx += (x * x);
                sumXy += (x * y);
            }
        }

        return count < 3 ? double.NaN : ((count * sumXy) - (sumX * sumY)) / ((count * sumXx) - (sumX * sumX));
    }

    private void Allocate(long last)
    {
        float[] points = new float[2 * Points];
        for (int back = 0; back < Points; back++)
        {
            long point = (last / SlotsPerCoarsePoint) - back;
            points[(last - back) % Points] = At(last - back, isCoarse: false, last);
            points[Points + (point % Points)] = At(point, isCoarse: true, last);
        }

        _points = points;
    }

    private readonly double Summarize(SampleSummary summary, long from, long to)
    {
        double result = 0;
        int count = 0;
        for (long at = to; at >= from; at--)
        {
            float value = _points![at % Points];
            if (float.IsNaN(value))
            {
                continue;
            }

            if (summary == SampleSummary.Last)
            {
                return value;
            }

            result = summary == SampleSummary.Max ? Math.Max(result, value) : result + value;
            count++;
        }

        return count == 0 ? double.NaN : summary == SampleSummary.Mean ? result / count : result;
    }
}
