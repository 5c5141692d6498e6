using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace LogBroker.Registry;

/// <summary>Writes the broker's errors in the form of Confluent's API. The first three digits of a code are its HTTP status.</summary>
internal static class RestErrors
{
    public const string MediaType = "application/vnd.schemaregistry.v1+json";

    public static Task WriteAsync(HttpResponse response, BrokerError error)
    {
        int code = CodeOf(error);
        response.StatusCode = code < 1000 ? code : code / 100;
        if (response.StatusCode == StatusCodes.Status401Unauthorized)
        {
            response.Headers.WWWAuthenticate = "Basic realm=\"LogBroker\", charset=\"UTF-8\"";
        }

        return JsonSerializer.SerializeAsync(response.Body, new { error_code = code, message = error.Message }, RestCall.Json);
    }

    public static int CodeOf(BrokerError error) => error.Metadata.TryGetValue(SchemaErrors.RestCodeKey, out string? code)
        ? int.Parse(code, CultureInfo.InvariantCulture)
        : error.Code switch
        {
            ErrorCode.Unauthenticated => 40101,
            ErrorCode.NotAuthorized => 40301,
            ErrorCode.UnknownSubject => 40401,
            ErrorCode.UnknownSchemaVersion => 40402,
            ErrorCode.UnknownSchema => 40403,
            ErrorCode.IncompatibleSchema => 409,
            ErrorCode.InvalidSchema => 42201,
            ErrorCode.WrongSchemaMode => 42205,
            ErrorCode.SchemaReferenced => 42206,
            ErrorCode.SchemaConflict => 42207,
            ErrorCode.OutcomeUnknown or ErrorCode.Timeout => 50002,
            ErrorCode.Busy or ErrorCode.ShuttingDown => 50003,
            _ => 50001,
        };
}
