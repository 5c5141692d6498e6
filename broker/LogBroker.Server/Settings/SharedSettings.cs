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

    /// <summary>A digest is identified by its position, and a value's text never changes. 0.6.0 uses the next four positions.</summary>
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
    ];

    public static IEnumerable<string> Names => All.Select(setting => setting.Name).Append(SecurityKeys.TokenGroupsClaim.Name);

    public static string[] DigestsOf(BrokerOptions options) => Array.ConvertAll(All, setting => Digest(setting.ValueOf(options)));

    /// <summary>See <see cref="NodeRecord.GroupsClaimDigest"/>.</summary>
    public static string DigestOfGroupsClaim(string claim) => claim.Length == 0 ? "" : Digest(claim);

    /// <summary>One sentence for each setting that differs. Nodes of versions that register no digest of it are left out.</summary>
    public static IEnumerable<string> Differences(IReadOnlyList<NodeRecord> members) => All
        .Select((setting, at) => Difference(setting.Name, members, member => member.SettingDigests.ElementAtOrDefault(at)))
        .Append(Difference(SecurityKeys.TokenGroupsClaim.Name, members, member => member.GroupsClaimDigest))
        .OfType<string>();

    /// <summary>The first other member that has not registered this claim for the groups of tokens, or null.</summary>
    public static NodeId? FindPeerWithoutGroupsClaim(ClusterDescription cluster, string claim) => cluster.Nodes
        .FirstOrDefault(node => node.Node != cluster.Self && node.Registered?.GroupsClaimDigest != DigestOfGroupsClaim(claim))?.Node;

    private static string? Difference(string setting, IReadOnlyList<NodeRecord> members, Func<NodeRecord, string?> digestOf)
    {
        string[] groups =
        [
            .. members.Where(member => digestOf(member) is not null)
                .OrderBy(member => member.Node.Value)
                .GroupBy(digestOf, member => member.Node.Value)
                .Select(nodes => $"{(nodes.Count() == 1 ? "node" : "nodes")} {string.Join(", ", nodes)}"),
        ];
        return groups.Length > 1
            ? $"{setting} must be the same on every node, but has one value on {string.Join(", another on ", groups)}"
            : null;
    }

    private static string ListenerNames(BrokerOptions options, ListenerKind kind) =>
        InOrder(options.ListenerPorts.Where(port => port.Kind == kind).Select(port => port.Listener.Name.ToUpperInvariant()));

    private static string InOrder(IEnumerable<string> names) => string.Join('\n', names.Distinct().Order(StringComparer.Ordinal));

    private static string Digest(string value) =>
        Base64Url.EncodeToString(XxHash3.Hash(Encoding.UTF8.GetBytes(value)).AsSpan(0, DigestBytes));
}
