using System.Buffers;
using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>
/// ApiVersions: advertises the supported APIs and records the client's software. The only API that also accepts unknown versions, because a
/// client starts with its newest one.
/// </summary>
/// <param name="others">All other handlers.</param>
internal sealed class ApiVersionsHandler(IReadOnlyList<IKafkaHandler> others) : IKafkaHandler
{
    private const short FirstVersionWithSoftware = 3;

    /// <summary>
    /// The advertised features: the protocols of groups, transactions and share groups, and Kafka 4.3's metadata.version, from which tools
    /// derive the broker's version.
    /// </summary>
    private static readonly (string Name, short Level)[] Features =
        [("group.version", 1), ("metadata.version", 30), ("transaction.version", 2), ("share.version", 1)];

    private readonly ApiVersionsResponse.ApiVersion[] _advertised =
    [
        .. others.Select(VersionRangeOf)
            .Append(new ApiVersionsResponse.ApiVersion { ApiKey = (short)KafkaApi.ApiVersions, MaxVersion = VersionNewest })
            .OrderBy(shown => shown.ApiKey),
    ];

    public KafkaApi Api => KafkaApi.ApiVersions;

    public short VersionMin => 0;

    public short VersionMax => VersionNewest;

    private static short VersionNewest => KafkaApis.Find((short)KafkaApi.ApiVersions)!.Max;

    public ValueTask<IKafkaMessage?> HandleAsync(in ReadOnlySequence<byte> body, KafkaCall call) => new(Respond(body, call));

    private static ApiVersionsResponse.ApiVersion VersionRangeOf(IKafkaHandler handler) =>
        new() { ApiKey = (short)handler.Api, MinVersion = handler.VersionMin, MaxVersion = handler.VersionMax };

    private IKafkaMessage Respond(in ReadOnlySequence<byte> body, KafkaCall call)
    {
        if (call.Version < 0 || call.Version > VersionNewest)
        {
            return new Version0Response(new ApiVersionsResponse
            {
                ErrorCode = (short)KafkaError.UnsupportedVersion,
                ApiKeys = [VersionRangeOf(this)],
            });
        }

        var reader = new KafkaReader(body, call.Client.Names);
        var request = ApiVersionsRequest.Read(ref reader, call.Version);
        if (call.Version >= FirstVersionWithSoftware)
        {
            if (!IsValidSoftwareName(request.ClientSoftwareName) || !IsValidSoftwareName(request.ClientSoftwareVersion))
            {
                return new ApiVersionsResponse { ErrorCode = (short)KafkaError.InvalidRequest, ApiKeys = [] };
            }

            call.Client.Software = request.ClientSoftwareName;
            call.Client.SoftwareVersion = request.ClientSoftwareVersion;
        }

        return new ApiVersionsResponse
        {
            ApiKeys = _advertised,
            SupportedFeatures = Array.ConvertAll(Features, f =>
                new ApiVersionsResponse.SupportedFeatureKey { Name = f.Name, MinVersion = f.Level, MaxVersion = f.Level }),
            FinalizedFeaturesEpoch = 1,
            FinalizedFeatures = Array.ConvertAll(Features, f =>
                new ApiVersionsResponse.FinalizedFeatureKey { Name = f.Name, MinVersionLevel = f.Level, MaxVersionLevel = f.Level }),
        };
    }

    /// <summary>True for letters, digits, dots and hyphens, with a letter or digit at both ends.</summary>
    private static bool IsValidSoftwareName(string text) =>
        text.Length > 0
        && char.IsAsciiLetterOrDigit(text[0])
        && char.IsAsciiLetterOrDigit(text[^1])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-');

    /// <summary>Always written as version 0, which every client can read; the client then retries with a version listed in it.</summary>
    private sealed class Version0Response(ApiVersionsResponse response) : IKafkaMessage
    {
        public void Write(ref KafkaWriter writer, short version) => response.Write(ref writer, 0);
    }
}
