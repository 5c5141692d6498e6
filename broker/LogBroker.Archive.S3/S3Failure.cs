using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Xml;
using Amazon.Runtime;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive.S3;

/// <summary>A call of the store.</summary>
/// <param name="Verb">Its name in messages.</param>
/// <param name="Action">The action that a policy must allow.</param>
internal sealed record S3Operation(string Verb, string Action)
{
    public static readonly S3Operation Put = new("write", "s3:PutObject");
    public static readonly S3Operation Get = new("read", "s3:GetObject and s3:ListBucket");
    public static readonly S3Operation List = new("list", "s3:ListBucket");
    public static readonly S3Operation Delete = new("delete", "s3:DeleteObject");
}

/// <summary>Turns a failure of the AWS SDK into a message that names the wrong setting and the way out. Pure.</summary>
/// <param name="Settings">The store's settings.</param>
/// <param name="Server">The address that was called; null if no client could be created.</param>
/// <param name="Operation">The call.</param>
/// <param name="Key">Its key or prefix.</param>
internal readonly record struct S3Failure(S3Settings Settings, string? Server, S3Operation Operation, string Key)
{
    private const int DetailCharsMax = 300;

    private S3SettingNames Names => Settings.Names;

    private string SetCredentials => $"set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the {Names.Program} a profile or a role";

    private string At => Server ?? "the AWS SDK";

    private string Call => $"cannot {Operation.Verb} {Key}";

    /// <summary>True if other credentials may help. Servers differ in their error codes, and the SDK wraps a role's refusal.</summary>
    public static bool MayBeOfCredentials(Exception failure) => failure is AmazonClientException
        or AmazonServiceException { StatusCode: HttpStatusCode.BadRequest or HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden };

    public ObjectStoreException Describe(Exception failure, bool hasStalled)
    {
        string why = failure switch
        {
            _ when hasStalled => Stalled(),
            AmazonServiceException { StatusCode: > 0 } refusal => Refused(refusal),
            _ => Failed(failure),
        };
        return new ObjectStoreException($"{Settings.Url}: {why}", failure);
    }

    private static string DetailOf(Exception failure)
    {
        string text = failure.Message.ReplaceLineEndings(" ").Trim().TrimEnd('.');
        return text.Length > DetailCharsMax ? text[..DetailCharsMax] + "…" : text;
    }

    private static bool IsCausedBy<T>(Exception? failure) => failure is not null && (failure is T || IsCausedBy<T>(failure.InnerException));

    private string Stalled() => $"{Call}: {At} has made no progress for "
        + $"{HumanUnits.OfMilliseconds((long)Settings.StallTimeout.TotalMilliseconds)}; check the server and the network";

    private string Refused(AmazonServiceException e) => e.ErrorCode switch
    {
        "NoSuchBucket" or "InvalidBucketName" => $"the bucket {Settings.Bucket} does not exist at {At}; create it, or correct {Names.Url}",
        "InvalidAccessKeyId" => $"{At} does not know the access key; correct AWS_ACCESS_KEY_ID, or the {Names.Program}'s profile or role",
        "SignatureDoesNotMatch" => $"{At} refuses the secret key; correct AWS_SECRET_ACCESS_KEY, or the {Names.Program}'s profile",
        "ExpiredToken" or "InvalidToken" or "InvalidTokenId" => $"{At} refuses the session token ({DetailOf(e)}); renew the credentials",
        "AuthorizationHeaderMalformed" or "PermanentRedirect" or "IllegalLocationConstraintException" or "InvalidRegion" =>
            $"{At} expects another region ({DetailOf(e)}); set {Names.Region} to that of the bucket {Settings.Bucket}",
        "RequestTimeTooSkewed" => $"the clocks of this machine and of {At} differ too much; synchronize them",
        "InvalidObjectState" => $"{Call}: it is in a storage class that must be restored first; restore it, and remove the lifecycle rule",
        "AccessDenied" when e.Message.Contains("kms:", StringComparison.Ordinal) =>
            $"{Call}: {DetailOf(e)}; allow kms:GenerateDataKey and kms:Decrypt on the key for the {Names.Program}'s credentials",
        "AccessDenied" => $"{Call}: {DetailOf(e)}; allow {Operation.Action} for the {Names.Program}'s credentials"
            + (Operation == S3Operation.Put ? $", and set {Names.Encryption} as the bucket's policy demands" : ""),
        { } code when code.StartsWith("KMS.", StringComparison.Ordinal) && code != "KMS.ThrottlingException" =>
            $"{Call}: {At} cannot use the KMS key ({DetailOf(e)}); check {Names.KmsKey}, and that the key is enabled",
        _ when e.StatusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests =>
            $"{Call}: {At} is throttling requests or is unavailable (HTTP {(int)e.StatusCode}: {DetailOf(e)})",
        _ => $"{Call}: {At} returned HTTP {(int)e.StatusCode} ({DetailOf(e)})"
            + (e.StatusCode < HttpStatusCode.InternalServerError ? "; " + CheckEndpoint() : ""),
    };

    private string Failed(Exception e) => e switch
    {
        _ when Server is null && e.Message.Contains("Region", StringComparison.Ordinal) =>
            $"the region is unknown; set {Names.Region} for AWS, or {Names.Endpoint} for another server",
        AmazonClientException or AmazonServiceException when e.Message.Contains("credentials", StringComparison.OrdinalIgnoreCase) =>
            $"the AWS SDK has no credentials ({DetailOf(e)}); {SetCredentials}",
        _ when IsCausedBy<AuthenticationException>(e) =>
            $"TLS with {At} failed ({DetailOf(e.GetBaseException())}); check the scheme of {Names.Endpoint}, "
            + "or name the server's CA certificate in AWS_CA_BUNDLE, which overrides SSL_CERT_FILE",
        _ when e.GetBaseException() is SocketException { SocketErrorCode: not (SocketError.ConnectionReset or SocketError.Shutdown) } s =>
            $"cannot reach {At} ({DetailOf(s)}); check that the server runs, and "
            + (Settings.Endpoint.Length > 0 ? Names.Endpoint : Names.Region),
        _ when e is InvalidDataException || IsCausedBy<XmlException>(e) => $"{Call}: {At}: {DetailOf(e)}; {CheckEndpoint()}",
        _ => $"{Call}: {At}: {DetailOf(e.GetBaseException())}",
    };

    private string CheckEndpoint() =>
        Settings.Endpoint.Length > 0 ? $"check that {Names.Endpoint} is the server's S3 API" : $"check {Names.Url} and {Names.Region}";
}
