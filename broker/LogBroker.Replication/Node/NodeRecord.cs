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
/// <see cref="SettingDigests"/> and <c>groups=</c> with the <see cref="GroupsClaimDigest"/>. A stored text may have only the version. Every
/// node preserves the text of other nodes unchanged, including fields it does not know.
/// </param>
public sealed record NodeRecord(
    NodeId Node, DirectoryId Directory, string ClientAddress, string PeerAddress, string Rack, string About)
{
    private const string KafkaWord = "kafka=";
    private const string ReadsWord = "reads=";
    private const string GroupsWord = "groups=";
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

    /// <summary>The digest of the claim from which it reads a token's groups; "" if it reads none.</summary>
    public string GroupsClaimDigest => Find(GroupsWord);

    /// <summary>Adds the digest of a claim for groups, if there is one. DENYs depend on it, so it is never left out.</summary>
    public NodeRecord WithGroupsClaimDigest(string digest) =>
        digest.Length == 0 ? this : this with { About = $"{About} {GroupsWord}{digest}" };

    /// <summary>Adds the digests, unless the addresses of many listeners leave no space for them.</summary>
    public NodeRecord WithSettingDigests(IReadOnlyList<string> digests)
    {
        string about = $"{About} {SameWord}{string.Join(',', digests)}";
        return digests.Count == 0 || about.Length > AboutCharsMax ? this : this with { About = about };
    }

    /// <summary>False if this node, as the controller, would close the link on which it gets a registration.</summary>
    public bool Accepts(NodeRecord registration) => registration.About.Length <= AboutCharsMax || Supports(ClusterFeature.Defaults);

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
