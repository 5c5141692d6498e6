using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Server.GrpcApi;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The JIT warm-up that a cluster node runs once after its start.</summary>
public sealed class ProduceWarmUpTests
{
    /// <summary>Any other refusal means that the check of the batch ended early, and the rest of it was not run.</summary>
    [Fact]
    public void The_warm_up_batch_passes_every_check_and_is_refused_with_NotLeader()
    {
        ProduceResponse response = ProduceResponse.Parser.ParseFrom(ProduceWarmUp.Run().Span);
        Assert.Equal(ErrorCode.NotLeader, StatusDetails.ToError(response.Ack.Error).Code);
    }
}
