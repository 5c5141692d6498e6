using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>Suggests the name that the user probably meant. Pure.</summary>
public static class NearestName
{
    private const int NameCharsMax = 256;

    /// <summary>
    /// The candidate with the fewest single-character edits from <paramref name="name"/>, or null if none is close. A candidate is close if
    /// it needs at most two edits, or at most a third of its length.
    /// </summary>
    public static string? Of(string name, IEnumerable<string> candidates)
    {
        if (name.Length > NameCharsMax)
        {
            return null;
        }

        string? nearest = null;
        int fewest = int.MaxValue;
        foreach (string candidate in candidates)
        {
            int edits = EditDistance.Between(name, candidate);
            if (edits < fewest && edits <= Math.Max(2, candidate.Length / 3))
            {
                fewest = edits;
                nearest = candidate;
            }
        }

        return nearest;
    }
}
