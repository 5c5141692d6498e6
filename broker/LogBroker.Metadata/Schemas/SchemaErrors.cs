using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>The errors of the schema registry.</summary>
public static class SchemaErrors
{
    /// <summary>
    /// The key in <see cref="BrokerError.Metadata"/> of Confluent's error code, where <see cref="BrokerError.Code"/> does not determine it.
    /// </summary>
    public const string RestCodeKey = "registryErrorCode";

    /// <summary>The subject changed between a compatibility check and the commit. The registering node repeats the check.</summary>
    public const ErrorCode CheckOutdated = ErrorCode.FencedEpoch;

    /// <summary>Returns null for a valid name of a subject or a reference.</summary>
    public static BrokerError? CheckName(string field, string name) =>
        Encoding.UTF8.GetByteCount(name) is 0 or > RegistryLimits.NameBytesMax || name.Any(char.IsControl)
            ? WithRestCode(
                42208,
                ErrorCode.InvalidArgument,
                $"{field} {ShownValue.Of(name)} is not valid: give 1 to {RegistryLimits.NameBytesMax} bytes without control characters")
            : null;

    /// <summary>An error with one of Confluent's codes.</summary>
    public static BrokerError WithRestCode(int restCode, ErrorCode code, string message) =>
        new(code, message) { Metadata = new Dictionary<string, string> { [RestCodeKey] = $"{restCode}" } };

    /// <summary>A version is not a number from 1, nor the latest.</summary>
    public static BrokerError InvalidVersion(string version) => WithRestCode(
        42202, ErrorCode.InvalidArgument, $"version {ShownValue.Of(version)} is not valid: give 1 to {int.MaxValue}, or -1 for the latest");

    /// <summary>A schema or the registry exceeds a limit.</summary>
    public static BrokerError TooLarge(string message) => WithRestCode(42209, ErrorCode.LimitExceeded, message);

    /// <summary>No schema has an id or a guid.</summary>
    public static BrokerError UnknownSchema(string idOrGuid) => new(ErrorCode.UnknownSchema, $"schema {idOrGuid} not found");

    /// <summary>A subject has no visible version.</summary>
    public static BrokerError UnknownSubject(SubjectInfo subject) => new(
        ErrorCode.UnknownSubject,
        $"subject {ShownValue.Of(subject.Name)} not found{(subject.Versions.IsEmpty ? "" : ": it is soft-deleted")}");

    /// <summary>A subject's mode does not allow a change.</summary>
    public static BrokerError WrongMode(string subject, SchemaMode mode, SchemaMode needed) => new(
        ErrorCode.WrongSchemaMode,
        $"{Describe(subject)} is in mode {RegistryNames.Of(mode)}; set the mode {RegistryNames.Of(needed)} for this change");

    /// <summary>Names a subject, or the registry for the empty name.</summary>
    public static string Describe(string subject) => subject.Length == 0 ? "the registry" : $"subject {ShownValue.Of(subject)}";

    /// <summary>Names a version.</summary>
    public static string Describe(SchemaVersion version) => $"version {version.Version} of {Describe(version.Subject)}";

    /// <summary>A subject has no such visible version.</summary>
    public static BrokerError UnknownVersion(SubjectInfo subject, int version) => new(
        ErrorCode.UnknownSchemaVersion,
        $"version {version} of {Describe(subject.Name)} not found{(subject.At(version) is null ? "" : ": it is soft-deleted")}");
}
