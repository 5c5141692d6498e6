namespace LogBroker.TestKit;

/// <summary>The operations of a script that ran to its end, from which a crash test chooses where to crash.</summary>
public sealed class SimCrashPoints
{
    private readonly List<(long Operation, string Kind)> _points = [];

    public int Count => _points.Count;

    /// <summary>Records the operations of a machine while a script runs on it.</summary>
    public static SimCrashPoints Of(SimMachine machine, Action script)
    {
        var points = new SimCrashPoints();
        machine.Recorder = points;
        script();
        machine.Recorder = null;
        return points;
    }

    /// <summary>
    /// Chooses one in <paramref name="stride"/> operations of each kind, and at least one, as values for <see cref="SimMachine.CrashAt"/>.
    /// A kind is a call on a type of file. Each loss mode starts at another operation, so that with a stride of up to four every
    /// operation is chosen for some mode.
    /// </summary>
    public IEnumerable<long> Sample(int stride, LossMode mode) => _points
        .GroupBy(point => point.Kind, point => point.Operation)
        .SelectMany(kind => kind.Where((_, index) => index % stride == (int)mode % Math.Min(stride, kind.Count())))
        .Order();

    internal void Add(long operation, string call, string? path) => _points.Add((operation, $"{call} {TypeOf(path)}"));

    // The names of segments and journal files differ only in their numbers.
    private static string TypeOf(string? path) => string.Concat(Path.GetFileName(path ?? "").Where(c => !char.IsAsciiDigit(c)));
}
