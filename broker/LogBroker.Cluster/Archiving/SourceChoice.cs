using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>Finds the cluster that a restore's URL means. Throws the store's failures.</summary>
internal sealed class SourceChoice(ArchiveNode node, ChainReader reader)
{
    private const int ClustersShown = 20;

    private string Url => node.Settings.Url;

    /// <summary>Only the nodes' own store is read: a request must not make them open other places.</summary>
    public async Task<Result<SourceCluster>> Find(string url, CancellationToken cancellation)
    {
        url = url.TrimEnd('/');
        bool namesCluster = Guid.TryParseExact(url.AsSpan(url.LastIndexOf('/') + 1), "N", out Guid named)
            && url[..Math.Max(0, url.LastIndexOf('/'))] == Url;
        if (!node.Self.Settings.HasArchive || (url != Url && !namesCluster))
        {
            string own = node.Self.Settings.HasArchive ? $"the archive of this cluster is {Url}" : "this cluster has no archive";
            return Invalid($"url {ShownValue.Of(url)} cannot be restored from, because {own}; start its nodes with that Archive:Url");
        }

        if (!namesCluster && node.Catalog.Restore is { } earlier)
        {
            namesCluster = true;
            named = earlier.SourceClusterId.ToIdOrEmpty();
        }

        List<SourceCluster> found = [];
        string? loss = null;
        foreach (ClusterId id in namesCluster ? [new ClusterId(named)] : await SourceCluster.List(node.Store))
        {
            // A history that was set aside is only a part of its cluster, and is restored only by its id.
            var keys = new ArchiveKeys(id);
            if (keys == node.Store.Keys || (!namesCluster && await HistoryMove.IsSetAside(node.Store, keys)))
            {
                continue;
            }

            SourceCluster source = await SourceCluster.Read(node, reader, keys, cancellation);
            if (source.IsRestorable)
            {
                found.Add(source);
            }

            loss ??= source.Losses.FirstOrDefault();
        }

        SourceCluster[] current = [.. found.Where(one => !found.Exists(other => other.State.Archive.HasTakenOver(one.Id)))];
        return current switch
        {
            [var only] => only,
            [] => Invalid(loss ?? $"{url} has no backup of another cluster with topics or schemas; only Archive:Backups=true stores one"),
            _ => Invalid($"{url} has backups of {current.Length} clusters; choose one:"
                + string.Concat(current.OrderByDescending(one => one.ChangedMs).Take(ClustersShown).Select(Describe))),
        };
    }

    private static BrokerError Invalid(string message) => new(ErrorCode.InvalidArgument, message);

    private string Describe(SourceCluster source) => string.Create(
        CultureInfo.InvariantCulture,
        $"\n  {Url}/{source.Keys.Cluster} (topics: {source.Topics.Count()}, metadata last changed "
            + $"{DateTimeOffset.FromUnixTimeMilliseconds(source.ChangedMs):yyyy-MM-dd HH:mm:ss}Z")
        + (source.State.Archive.Restore is { } restore ? $", restored from {ArchiveKeys.Of(restore.SourceClusterId).Cluster})" : ")");
}
