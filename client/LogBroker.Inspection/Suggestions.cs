using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>"Did you mean": the nearest known word, when it is near enough to be a typo.</summary>
internal static class Suggestions
{
    /// <summary>The nearest candidate, or null when none is near.</summary>
    public static string? Nearest(string word, IEnumerable<string> candidates)
    {
        string? best = null;
        int bestDistance = int.MaxValue;
        string bare = word.TrimStart('-');
        foreach (string candidate in candidates.Where(candidate => bare.Length <= 2 * candidate.Length))
        {
            string bareCandidate = candidate.TrimStart('-');
            int distance = bareCandidate.StartsWith(bare, StringComparison.OrdinalIgnoreCase) && bare.Length >= 2
                ? 1
                : EditDistance.Between(bare, bareCandidate);
            if (distance < bestDistance && distance <= Math.Max(1, bareCandidate.Length / 3))
            {
                best = candidate;
                bestDistance = distance;
            }
        }

        return best;
    }
}
