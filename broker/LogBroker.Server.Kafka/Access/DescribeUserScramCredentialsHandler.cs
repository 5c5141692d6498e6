using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;

namespace LogBroker.Server.Kafka;

/// <summary>DescribeUserScramCredentials: which users have a password, and for which mechanisms.</summary>
internal sealed class DescribeUserScramCredentialsHandler(IBroker broker)
    : KafkaHandler<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(KafkaApi.DescribeUserScramCredentials, 0, 0)
{
    protected override ValueTask<DescribeUserScramCredentialsResponse?> RespondAsync(
        DescribeUserScramCredentialsRequest request, KafkaCall call)
    {
        AdminError error = AdminErrors.Of(Permissions.CheckCluster(call.Caller));
        AccessState state = broker.Access.State;
        IEnumerable<string> users = error.IsError ? [] : request.Users is { Length: > 0 } requested
            ? requested.Select(u => u.Name) : state.Users();
        return new(new DescribeUserScramCredentialsResponse
        {
            ErrorCode = error.Code,
            ErrorMessage = error.Message,
            Results = [.. users.CountBy(user => user).Select(counted => ToWire(state, counted.Key, isDuplicate: counted.Value > 1))],
        });
    }

    private static DescribeUserScramCredentialsResponse.DescribeUserScramCredentialsResult ToWire(
        AccessState state, string user, bool isDuplicate)
    {
        ScramMechanism[] mechanisms = isDuplicate ? [] : [.. state.MechanismsOf(user)];
        AdminError error = isDuplicate ? AdminErrors.Create(KafkaError.DuplicateResource, "the user is in the request twice")
            : mechanisms.Length == 0 ? AdminErrors.Create(KafkaError.ResourceNotFound, "the user has no credential")
            : AdminError.None;
        return new()
        {
            User = user,
            ErrorCode = error.Code,
            ErrorMessage = error.Message,
            CredentialInfos = Array.ConvertAll(mechanisms, mechanism => new DescribeUserScramCredentialsResponse.CredentialInfo
            {
                Mechanism = mechanism.Number,
                Iterations = state.Credentials[(user, mechanism)].Iterations,
            }),
        };
    }
}
