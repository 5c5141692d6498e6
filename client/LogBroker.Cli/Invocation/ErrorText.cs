using System.Security.Authentication;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Maps SDK failures to the command line's messages and exit codes.</summary>
internal static class ErrorText
{
    /// <summary>The hint for an address that is not a gRPC port.</summary>
    public const string GrpcPortHint = "-s takes the gRPC port of a broker: by default 7070; the line 'LogBroker ready' shows it";

    // Source: RFC 9113, section 7.
    private const long Http2ProtocolError = 0x1;
    private const long Http2Http11Required = 0xd;
    private const string DeadlinePassed = "The deadline of the call passed.";
    private const string LeadersHint = "see the partition leaders with: logbroker cluster partitions";

    /// <summary>Returns the error message: one line, without the program's name.</summary>
    public static string Of(LogBrokerException failure, CommandContext context)
    {
        string server = failure.Endpoint ?? context.Servers;
        if (IsHttpPort(failure))
        {
            return $"{server} is an HTTP port, where a broker shows its health and metrics; it does not speak gRPC";
        }

        if (IsPeerPort(failure))
        {
            return $"{server} is the peer port of a broker, where only the nodes of its cluster talk to each other";
        }

        if (IsOtherProtocol(failure))
        {
            return $"{server} does not speak gRPC";
        }

        string message = failure.Message.Replace(DeadlinePassed, $"{server} did not respond in time", StringComparison.Ordinal);
        if (failure is OutcomeUnknownException && failure.Partition is null)
        {
            return "outcome unknown: " + message;
        }

        // A producer's message starts with the record's result: "not sent to orders/0 within 30 s".
        if (failure is ServerUnreachableException && !message.StartsWith("not ", StringComparison.Ordinal)
            && !message.StartsWith("cannot ", StringComparison.OrdinalIgnoreCase)
            && !message.Contains("can be reached", StringComparison.OrdinalIgnoreCase))
        {
            message = $"cannot reach {server}: {message}";
        }

        return message;
    }

    /// <summary>Returns a hint on what to do, or null.</summary>
    public static string? HintOf(LogBrokerException failure, CommandContext context)
    {
        string? hint = Hint(failure, context);
        return hint is not null && failure.Message.EndsWith(hint, StringComparison.Ordinal) ? null : hint;
    }

    /// <summary>The message for a partition that does not exist.</summary>
    public static string NoPartition(string topic, int partition, int partitions) =>
        $"topic {topic} has no partition {partition}: it has {HumanSize.Counted(partitions, "partition")}, from 0";

    /// <summary>The exit code.</summary>
    public static ExitCode ExitOf(LogBrokerException failure) =>
        failure.Reason == ErrorCode.None || IsWrongPort(failure) ? ExitCode.Unavailable : ErrorCatalogue.Get(failure.Reason).Exit;

    /// <summary>True when the server accepted the connection and then closed it without a response.</summary>
    public static bool WasClosedByServer(LogBrokerException failure) =>
        failure.Reason is ErrorCode.None or ErrorCode.OutcomeUnknown && !IsWrongPort(failure) && IsIoFailure(failure);

    /// <summary>HttpClient gives no cause if a new connection is closed before its first request is sent.</summary>
    private static bool IsIoFailure(Exception? failure) =>
        failure is IOException or HttpRequestException { InnerException: null }
        || (failure is not null && IsIoFailure(failure.InnerException));

    /// <summary>Whether the port is one that gRPC clients cannot use.</summary>
    private static bool IsWrongPort(LogBrokerException failure) => IsOtherProtocol(failure) || IsPeerPort(failure);

    /// <summary>The peer port serves none of the client services, so it reports them as unknown.</summary>
    private static bool IsPeerPort(LogBrokerException failure) =>
        failure.Message.Contains("Unknown service 'logbroker.v1.Cluster'", StringComparison.Ordinal)
        || failure.Message.Contains("Unknown service 'logbroker.v1.Topics'", StringComparison.Ordinal);

    /// <summary>An HTTP/1.1 server responds to HTTP/2 with HTTP_1_1_REQUIRED.</summary>
    private static bool IsHttpPort(Exception failure) => IsProtocolError(failure, Http2Http11Required);

    /// <summary>The server does not speak gRPC: it is the broker's HTTP port, or another program.</summary>
    private static bool IsOtherProtocol(Exception failure) =>
        IsProtocolError(failure, Http2ProtocolError) || IsProtocolError(failure, Http2Http11Required);

    private static bool IsProtocolError(Exception failure, long code)
    {
        for (Exception? cause = failure; cause is not null; cause = cause.InnerException)
        {
            if (cause is HttpProtocolException protocol && protocol.ErrorCode == code)
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsTlsFailure(Exception? failure) =>
        failure is not null && (failure is AuthenticationException || IsTlsFailure(failure.InnerException));

    /// <summary>Returns the command that grants the missing permission, or null if the error does not name the permission.</summary>
    private static string? GrantCommand(IReadOnlyDictionary<string, string> details, CommandContext context)
    {
        if (!details.TryGetValue("principal", out string? principal) || !details.TryGetValue("name", out string? name)
            || !Enum.TryParse(details.GetValueOrDefault("operation"), ignoreCase: true, out AccessOperation operation)
            || !Enum.TryParse(details.GetValueOrDefault("resource"), ignoreCase: true, out AccessResource resource))
        {
            return null;
        }

        if (name == TopicName.ClusterMetadata)
        {
            return null; // no ACL grants access to it
        }

        // These commands fail at their first Describe request, and would fail again with only that permission.
        operation = (operation, context.Arguments.CommandResult.Command.Name) switch
        {
            (AccessOperation.Describe, "produce") => AccessOperation.Write,
            (AccessOperation.Describe, "consume" or "search" or "get" or "scan" or "work") => AccessOperation.Read,
            _ => operation,
        };
        string what = resource == AccessResource.Cluster
            ? "--cluster"
            : $"--{RuleOptions.KebabCaseName(resource)} {ShellCommandLine.Quoted(name)}";
        return operation == AccessOperation.IdempotentWrite
            ? $"logbroker acl allow {ShellCommandLine.Quoted(principal)} --producer --topic TOPIC"
            : $"logbroker acl allow {ShellCommandLine.Quoted(principal)} --operation {RuleOptions.KebabCaseName(operation)} {what}";
    }

    private static string? Hint(LogBrokerException failure, CommandContext context) => failure.Reason switch
    {
        _ when IsWrongPort(failure) => GrpcPortHint,
        ErrorCode.Unauthenticated when IsTlsFailure(failure) =>
            "--tls-ca FILE sets the cluster's CA certificate; logbroker certs list shows hosts and expiry",
        ErrorCode.Unauthenticated when context.Connection is { Credentials: null, Tls: null or { CertificateFile: null } } =>
            "authenticate: --tls-dir DIR with a tls.crt, or --tls-ca FILE --user NAME; "
            + "a profile applies only to the servers that it lists",
        ErrorCode.NotAuthorized when GrantCommand(failure.Details, context) is { } command =>
            "unless an ACL denies it, an administrator can allow it with: " + command,
        ErrorCode.NodeHasReplicas => "preview the moves with --move --dry-run",
        ErrorCode.OutcomeUnknown when context.IsClusterCommand && failure.Topic is null => "the command is safe to repeat",
        ErrorCode.UnknownQueue => null, // the broker's message names the command
        ErrorCode.InvalidConfig when context.Arguments.CommandResult.Command.Name == "work" => null, // so does the worker's
        ErrorCode.OffsetOutOfRange when context.IsQueueCommand && failure is not RecordsDeletedException =>
            "--partition chooses partitions; --to start and --to end fit all",
        ErrorCode.UnknownUser => "see: logbroker user list",
        ErrorCode.UnknownSubject => "see: logbroker schema list",
        ErrorCode.UnknownSchemaVersion => "see: logbroker schema versions SUBJECT",
        ErrorCode.None when IsTlsFailure(failure) =>
            "for a broker without TLS leave out --tls, --tls-dir, --tls-ca and --user, also in the environment and the profile; "
                + "for a SASL_PLAINTEXT listener keep --user, and set LOGBROKER_SASL_PLAINTEXT=true",
        ErrorCode.OutcomeUnknown when failure is { Topic: { } topic, Partition: null } =>
            $"see whether it was done: logbroker topic describe {topic}",
        ErrorCode.None when failure.Partition is not null && failure.InnerException is not ServerUnreachableException => LeadersHint,
        ErrorCode.None when WasClosedByServer(failure) =>
            "the connection was closed: the broker may have stopped, or this is its Kafka port; " + GrpcPortHint,
        ErrorCode.None => $"is the broker running? start one with logbrokerd, or set its address with -s HOST:PORT (now {context.Servers})",
        ErrorCode.UnknownTopicOrPartition when failure.Topic is { } topic && failure.Partition is null =>
            context.IsTopicCommand ? "see: logbroker topic list" : $"create it with: logbroker topic create {topic}",
        ErrorCode.UnknownTopicOrPartition or ErrorCode.OffsetOutOfRange when failure.Topic is { } topic =>
            $"see each partition's offset range with: logbroker topic describe {topic}",
        ErrorCode.NotLeader when !context.IsClusterCommand => LeadersHint,
        ErrorCode.NotLeader => "check the cluster with: logbroker cluster status",
        var reason => ErrorCatalogue.Get(reason).ClientAction,
    };
}
