namespace LogBroker.Simulator;

/// <summary>Counts, for each pair of factors, the seeds in which both actually happened. Not thread-safe.</summary>
internal sealed class PairCoverage
{
    private readonly Dictionary<(Factor One, Factor Other), int> _seeds = [];

    public PairCoverage()
    {
        foreach (Factor one in Factors.All)
        {
            foreach (Factor other in Factors.All.Where(other => other > one))
            {
                _seeds[(one, other)] = 0;
            }
        }

        foreach ((Factor one, Factor other, _) in Factors.Refused)
        {
            _seeds.Remove((one, other));
        }
    }

    /// <summary>The pairs that the product allows, and that no seed had.</summary>
    public IReadOnlyList<(Factor One, Factor Other)> NeverMet => [.. _seeds.Where(pair => pair.Value == 0).Select(pair => pair.Key)];

    public void Add(IReadOnlySet<Factor> happened)
    {
        foreach ((Factor, Factor) pair in _seeds.Keys.Where(p => happened.Contains(p.One) && happened.Contains(p.Other)).ToArray())
        {
            _seeds[pair]++;
        }
    }

    public void Report(TextWriter output)
    {
        if (NeverMet.Count == 0)
        {
            ((Factor one, Factor other), int seeds) = _seeds.MinBy(pair => pair.Value);
            string rarest = $"{Factors.NameOf(one)} with {Factors.NameOf(other)}";
            output.WriteLine($"all {_seeds.Count} pairs met; the rarest is {rarest}, in {seeds} seeds");
        }
        else
        {
            output.WriteLine($"{NeverMet.Count} of {_seeds.Count} pairs never met:");
        }

        foreach (IGrouping<Factor, Factor> group in NeverMet.GroupBy(pair => pair.One, pair => pair.Other))
        {
            output.WriteLine($"  {Factors.NameOf(group.Key)} with {Factors.NamesOf(group)}");
        }

        foreach ((Factor one, Factor other, string reason) in Factors.Refused)
        {
            output.WriteLine($"refused: {Factors.NameOf(one)} with {Factors.NameOf(other)}: {reason}");
        }
    }
}
