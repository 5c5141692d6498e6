using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>A node as the metadata log has it.</summary>
/// <param name="Node">The node.</param>
/// <param name="Directory">Its data directory.</param>
/// <param name="ClientAddress">HOST:PORT that clients are told.</param>
/// <param name="PeerAddress">HOST:PORT of its peer API.</param>
/// <param name="Rack">Its rack, or "".</param>
/// <param name="About">
/// The version of its program and, each behind a space, <c>kafka=</c> with the HOST:PORT that Kafka clients are told and <c>reads=</c>
/// with the features that it reads, separated by commas. Nodes of 0.1.0 say the version only, and keep the text of others as it is; so do
/// nodes that meet words of a later version. The <see cref="ListenerAddresses"/> come last.
/// </param>
public sealed record NodeRecord(
    NodeId Node, DirectoryId Directory, string ClientAddress, string PeerAddress, string Rack, string About)
{
    private const string KafkaWord = "kafka=";
    private const string ReadsWord = "reads=";

    /// <summary>The version of its program.</summary>
    public string Version => About.Split(' ')[0];

    /// <summary>HOST:PORT that Kafka clients are told, or "".</summary>
    public string KafkaAddress => Find(KafkaWord);

    /// <summary>The advertised addresses of its named listeners.</summary>
    public ListenerAddresses Listeners => new(About);

    /// <summary>True when the node reads what a feature writes.</summary>
    public bool Reads(ClusterFeature feature) => Find(ReadsWord).Split(',').Contains(ClusterFeatureName.Of(feature));

    /// <summary>The text that a node registers with.</summary>
    public static string Describe(string version, string kafkaAddress, IEnumerable<ClusterFeature> reads)
    {
        string features = string.Join(',', reads.Select(ClusterFeatureName.Of));
        return version
            + (kafkaAddress.Length > 0 ? $" {KafkaWord}{kafkaAddress}" : "")
            + (features.Length > 0 ? $" {ReadsWord}{features}" : "");
    }

    private string Find(string word) =>
        About.Split(' ').Skip(1).FirstOrDefault(w => w.StartsWith(word, StringComparison.Ordinal))?[word.Length..] ?? "";
}
