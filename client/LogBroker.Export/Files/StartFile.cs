using System.Text.Json;
using System.Text.Json.Serialization;
using LogBroker.Export.Stores;
using LogBroker.Protocol;

namespace LogBroker.Export.Files;

/// <summary>
/// The file that an export's first run creates. It tells the records that were gone before the export began from those that it missed.
/// Engines ignore a name that begins with an underscore.
/// </summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="TopicId">Its id.</param>
/// <param name="StartOffsets">The log start offset of each partition at that time.</param>
internal sealed record StartFile(string Topic, string TopicId, long[] StartOffsets)
{
    public const string Name = "_export.json";

    private const int BytesMax = 16 * 1024 * 1024;

    /// <summary>
    /// Returns the store's file, or creates this one. The file is also the probe of the store: creating it a second time must fail.
    /// </summary>
    /// <exception cref="ExportException">The store replaces files, or its file is damaged.</exception>
    public async Task<StartFile> FindOrCreateAsync(IExportStore store, CancellationToken ct)
    {
        bool isNew = await store.SizeOfAsync(Name, ct) is null
            && await store.TryCreateAsync(Name, JsonSerializer.SerializeToUtf8Bytes(this, StartFileJson.Default.StartFile), ct);
        long size = await store.SizeOfAsync(Name, ct) ?? 0;
        byte[] content = size is > 0 and <= BytesMax ? await store.ReadAsync(Name, 0, (int)size, ct) : [];
        StartFile found = Parse(content) ?? throw new ExportException(
            ExitCode.Corruption,
            $"{store.Url}/{Name} is damaged, or is not the file of an export",
            "delete it; the next run writes it again");
        if (!await store.TryCreateAsync(Name, content, ct))
        {
            return found;
        }

        if (isNew)
        {
            await store.DeleteAsync(Name, ct);
        }

        throw new ExportException(
            ExitCode.Conflict,
            $"{store.Url} ignores If-None-Match: it created {Name} twice, so two runs could replace each other's files",
            "use a store with conditional writes, or export to a directory and upload that");
    }

    /// <summary>A partition that was added later starts at 0.</summary>
    public long StartOf(int partition) => partition < StartOffsets.Length ? StartOffsets[partition] : 0;

    private static StartFile? Parse(byte[] content)
    {
        try
        {
            return JsonSerializer.Deserialize(new MemoryStream(content), StartFileJson.Default.StartFile);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(StartFile))]
internal sealed partial class StartFileJson : JsonSerializerContext;
