using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>A node's registration in the metadata log.</summary>
/// <param name="Node">The node.</param>
/// <param name="Directory">Its data directory.</param>
/// <param name="ClientAddress">The HOST:PORT advertised to clients.</param>
/// <param name="PeerAddress">HOST:PORT of its peer API.</param>
/// <param name="Rack">Its rack, or "".</param>
/// <param name="About">
/// Space-separated: the software version, <c>kafka=</c> with the HOST:PORT advertised to Kafka clients, and <c>reads=</c> with the
/// comma-separated features that the node supports. The <see cref="ListenerAddresses"/> follow, and then <c>same=</c> with the
/// <see cref="SettingDigests"/>. A stored text may have only the version. Every node preserves the text of other nodes unchanged,
/// including fields it does not know.
/// </param>
public sealed record NodeRecord(
    NodeId Node, DirectoryId Directory, string ClientAddress, string PeerAddress, string Rack, string About)
{
    private const string KafkaWord = "kafka=";
    private const string ReadsWord = "reads=";
    private const string SameWord = "same=";

    /// <summary>A controller of 0.6.0 refuses a registration with a longer text.</summary>
    private const int AboutCharsMax = 512;

    /// <summary>Its software version.</summary>
    public string Version => About.Split(' ')[0];

    /// <summary>The HOST:PORT advertised to Kafka clients, or "".</summary>
    public string KafkaAddress => Find(KafkaWord);

    /// <summary>The advertised addresses of its named listeners.</summary>
    public ListenerAddresses Listeners => new(About);

    /// <summary>Digests of its settings that must be the same on every node; empty if it has registered none.</summary>
    public IReadOnlyList<string> SettingDigests => Find(SameWord).Split(',', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Adds the digests. Unless they are required, it leaves them out if long addresses leave no space for them.</summary>
    public NodeRecord WithSettingDigests(IReadOnlyList<string> digests, bool areRequired = false)
    {
        string about = $"{About} {SameWord}{string.Join(',', digests)}";
        return digests.Count == 0 || (about.Length > AboutCharsMax && !areRequired) ? this : this with { About = about };
    }

    /// <summary>True if the node can read a feature's data.</summary>
    public bool Supports(ClusterFeature feature) => Find(ReadsWord).Split(',').Contains(feature.Name);

    /// <summary>The text that a node registers with.</summary>
    public static string Describe(string version, string kafkaAddress, IEnumerable<ClusterFeature> reads)
    {
        string kafka = kafkaAddress.Length > 0 ? $" {KafkaWord}{kafkaAddress}" : "";
        return $"{version}{kafka} {ReadsWord}{string.Join(',', reads)}";
    }

    private string Find(string word) =>
        About.Split(' ').Skip(1).FirstOrDefault(w => w.StartsWith(word, StringComparison.Ordinal))?[word.Length..] ?? "";
}
