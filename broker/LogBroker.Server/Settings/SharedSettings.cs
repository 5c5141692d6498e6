using System.Buffers.Text;
using System.IO.Hashing;
using System.Text;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;

namespace LogBroker.Server.Settings;

/// <summary>
/// The settings that must be the same on every node. A node registers a digest of each, because a registration has no space for the
/// values, and every node compares the digests of all members. Pure.
/// </summary>
internal static class SharedSettings
{
    private const int DigestBytes = 3;

    /// <summary>A digest is identified by its position, so new settings go to the end, and a value's text never changes.</summary>
    private static readonly (string Name, Func<BrokerOptions, string> ValueOf)[] All =
    [
        (ArchiveConfigKeys.Url.Name, options => options.Archive.Url),
        (ArchiveConfigKeys.Backups.Name, options => options.Archive.Url.Length > 0 && !options.Archive.StoresBackups ? "off" : ""),
        (ClusterKeys.MetadataVoters.Name, options => $"{options.Config.Number(ClusterKeys.MetadataVoters)}"),
        (ClusterKeys.AutoBalance.Name, options => $"{options.Config.Number(ClusterKeys.AutoBalance)}"),
        (SecurityKeys.SuperUsers.Name, options => InOrder(options.Security.SuperUsers)),
        (SecurityKeys.PrincipalRules.Name, options => options.Config.Text(SecurityKeys.PrincipalRules)),
        (ConsoleKeys.SampleInterval.Name, options => $"{options.Config.Number(ConsoleKeys.SampleInterval)}"),
        (ListenerKeys.Grpc.Name, options => ListenerNames(options, ListenerKind.Grpc)),
        (ListenerKeys.Kafka.Name, options => ListenerNames(options, ListenerKind.Kafka)),
        (SecurityKeys.TokenGroupsClaim.Name, options => options.Config.Text(SecurityKeys.TokenGroupsClaim)),
    ];

    public static IEnumerable<string> Names => All.Select(setting => setting.Name);

    public static string[] DigestsOf(BrokerOptions options) => Array.ConvertAll(All, setting => Digest(setting.ValueOf(options)));

    /// <summary>One sentence for each setting that differs. Nodes of versions that register no digest of it are left out.</summary>
    public static IEnumerable<string> Differences(IReadOnlyList<NodeRecord> members)
    {
        for (int at = 0; at < All.Length; at++)
        {
            string[] groups =
            [
                .. members.Where(member => member.SettingDigests.Count > at)
                    .OrderBy(member => member.Node.Value)
                    .GroupBy(member => member.SettingDigests[at], member => member.Node.Value)
                    .Select(nodes => $"{(nodes.Count() == 1 ? "node" : "nodes")} {string.Join(", ", nodes)}"),
            ];
            if (groups.Length > 1)
            {
                yield return $"{All[at].Name} must be the same on every node, but has one value on {string.Join(", another on ", groups)}";
            }
        }
    }

    /// <summary>The first other member that has not registered this claim for the groups of tokens, or null.</summary>
    public static NodeId? FindPeerWithoutGroupsClaim(ClusterDescription cluster, string claim)
    {
        int at = Array.FindIndex(All, setting => setting.Name == SecurityKeys.TokenGroupsClaim.Name);
        return cluster.Nodes.Where(node => node.Node != cluster.Self)
            .FirstOrDefault(node => node.Registered?.SettingDigests.ElementAtOrDefault(at) != Digest(claim))?.Node;
    }

    private static string ListenerNames(BrokerOptions options, ListenerKind kind) =>
        InOrder(options.ListenerPorts.Where(port => port.Kind == kind).Select(port => port.Listener.Name.ToUpperInvariant()));

    private static string InOrder(IEnumerable<string> names) => string.Join('\n', names.Distinct().Order(StringComparer.Ordinal));

    private static string Digest(string value) =>
        Base64Url.EncodeToString(XxHash3.Hash(Encoding.UTF8.GetBytes(value)).AsSpan(0, DigestBytes));
}
