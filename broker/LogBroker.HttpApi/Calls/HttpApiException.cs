using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.HttpApi;

/// <summary>An error of the HTTP API. Its code is a reason of <see cref="ErrorCatalogue"/>, or one that only HTTP has.</summary>
internal sealed class HttpApiException(int status, string code, string message) : Exception(message)
{
    public int Status => status;

    public string Code => code;

    public static HttpApiException Of(BrokerError error) =>
        new(ApiErrors.StatusOf(error.Code), ErrorCatalogue.Get(error.Code).Reason, error.Message);

    public static HttpApiException Of(Exception failure, string path, ILogger log) =>
        failure as HttpApiException ?? Of(ApiErrors.Of(failure, path, log));
}
