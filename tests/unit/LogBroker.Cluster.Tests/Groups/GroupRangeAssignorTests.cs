using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Cluster.Tests.GroupAssignorTests;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// The range assignor gives partitions with the same number to the same member. It used to reassign all partitions at each change, and to
/// ignore the racks of replicas.
/// </summary>
public sealed class GroupRangeAssignorTests
{
    [Fact]
    public void TopicsWithEqualPartitionCountsGetTheSameRanges()
    {
        GroupAssignorInput input = Input([GroupScript.Topic("a", 7), GroupScript.Topic("b", 7)], ["", "", ""]);
        GroupPartitionSet[] assigned = GroupAssignors.Assign(GroupAssignors.Range, input);
        RequireComplete(input, assigned);
        int[][] expected = [[0, 1, 2], [3, 4], [5, 6]];
        for (int member = 0; member < 3; member++)
        {
            Assert.All(assigned[member].ByTopic(), t => Assert.Equal(expected[member], t.Partitions));
        }
    }

    [Fact]
    public void PartitionsWithTheSameNumberShareAMemberAndEachTopicIsBalanced()
    {
        var random = new SimRandom(11);
        for (int round = 0; round < 300; round++)
        {
            GroupAssignorInput input = round % 2 == 0 ? Equal(random, 12).Input : Mixed(random);
            GroupPartitionSet[] assigned = GroupAssignors.Assign(GroupAssignors.Range, input);
            RequireComplete(input, assigned);
            for (int topic = 0; topic < input.Topics.Count; topic++)
            {
                int[] members = SubscribersOf(input, topic);
                int[] loads = [.. members.Select(m => assigned[m].Count(p => p.Topic == input.Topics[topic].Id))];
                Assert.True(loads.Length == 0 || loads.Max() - loads.Min() <= 1, $"round {round}: {string.Join(' ', loads)}");
                for (int other = 0; other < topic; other++)
                {
                    if (input.Topics[other].PartitionCount == input.Topics[topic].PartitionCount
                        && members.SequenceEqual(SubscribersOf(input, other)))
                    {
                        Assert.All(members, m => Assert.Equal(NumbersOf(input, assigned[m], other), NumbersOf(input, assigned[m], topic)));
                    }
                }
            }
        }
    }

    [Fact]
    public void AJoinMovesAShareOfEachTopicAndOnlyToTheNewMember()
    {
        var random = new SimRandom(12);
        for (int round = 0; round < 300; round++)
        {
            (GroupAssignorInput input, _) = Equal(random, membersMax: 12);
            GroupPartitionSet[] before = GroupAssignors.Assign(GroupAssignors.Range, input);
            GroupAssignorInput more = With(input, [.. before, GroupPartitionSet.Empty], RackOf(random));
            GroupPartitionSet[] after = GroupAssignors.Assign(GroupAssignors.Range, more);
            RequireComplete(more, after);
            Assert.All(before.Zip(after), p => Assert.True(p.Second.IsSubsetOf(p.First), $"round {round}: {p.First} -> {p.Second}"));
            Assert.All(
                Enumerable.Range(0, input.Topics.Count),
                t => Assert.Equal(input.Topics[t].PartitionCount / after.Length, NumbersOf(more, after[^1], t).Length));
        }
    }

    [Fact]
    public void ALeaveMovesOnlyThePartitionsOfTheLeavingMember()
    {
        var random = new SimRandom(13);
        for (int round = 0; round < 300; round++)
        {
            (GroupAssignorInput input, _) = Equal(random, membersMax: 12);
            GroupPartitionSet[] before = GroupAssignors.Assign(GroupAssignors.Range, input);
            int leaver = random.Next(before.Length);
            GroupAssignorInput less = input with
            {
                Members = [.. input.Members.Select((m, i) => m with { Previous = before[i] }).Where((_, i) => i != leaver)],
            };
            GroupPartitionSet[] after = GroupAssignors.Assign(GroupAssignors.Range, less);
            Assert.All(less.Members.Zip(after), p => Assert.True(p.First.Previous.IsSubsetOf(p.Second), $"round {round}"));
        }
    }

    [Fact]
    public void AnUnchangedGroupMovesNoPartition()
    {
        var random = new SimRandom(14);
        for (int round = 0; round < 300; round++)
        {
            GroupAssignorInput input = round % 2 == 0 ? Equal(random, 12).Input : Mixed(random);
            GroupPartitionSet[] once = GroupAssignors.Assign(GroupAssignors.Range, input);
            Assert.Equal(once, GroupAssignors.Assign(GroupAssignors.Range, With(input, once)));
        }
    }

    /// <summary>Such partitions had different owners before.</summary>
    [Fact]
    public void PartitionsWithTheSameNumberGoToTheMemberThatOwnedMostOfThem()
    {
        GroupTopic[] topics = [GroupScript.Topic("a", 2), GroupScript.Topic("b", 2), GroupScript.Topic("c", 2)];
        GroupPartitionSet Of(params (int Topic, int Number)[] held) =>
            GroupPartitionSet.Of(held.Select(h => new PartitionId(topics[h.Topic].Id, h.Number)));
        GroupAssignorInput input = With(Input(topics, ["", ""]), [Of((0, 0), (1, 1), (2, 1)), Of((0, 1), (1, 0), (2, 0))]);
        GroupPartitionSet[] assigned = GroupAssignors.Assign(GroupAssignors.Range, input);
        Assert.Equal([Of((0, 1), (1, 1), (2, 1)), Of((0, 0), (1, 0), (2, 0))], assigned);
    }

    [Fact]
    public void PartitionsGoToTheRackThatMostOfTheirReplicasAreIn()
    {
        string[][] racks = [["a"], ["b"], ["c"], ["a"], ["b"], ["c"], ["a"], ["b"], ["c"]];
        string[][] same = [.. racks.Select(r => r.Append("x").ToArray())];
        string[][] others = [.. racks.Select(_ => new[] { "a" })];
        GroupAssignorInput input = Input(
            [GroupScript.Topic("r", 9, racks), GroupScript.Topic("s", 9, same), GroupScript.Topic("t", 9, others)], ["c", "a", "b"]);
        GroupPartitionSet[] assigned = GroupAssignors.Assign(GroupAssignors.Range, input);
        Assert.All(
            Enumerable.Range(0, 3),
            t => Assert.Equal(["2 5 8", "0 3 6", "1 4 7"], assigned.Select(a => string.Join(' ', NumbersOf(input, a, t)))));
    }

    [Fact]
    public void CrossRackPartitionsMoveFirstWhenAMemberOfAnotherRackJoins()
    {
        GroupAssignorInput input = Input([GroupScript.Topic("orders", 4, ["b"], ["a"], ["b"], ["a"])], ["a"]);
        GroupPartitionSet[] before = GroupAssignors.Assign(GroupAssignors.Range, input);
        GroupPartitionSet[] after = GroupAssignors.Assign(GroupAssignors.Range, With(input, [before[0], GroupPartitionSet.Empty], "b"));
        Assert.Equal([1, 3], after[0].Select(p => p.Index));
        Assert.Equal([0, 2], after[1].Select(p => p.Index));
    }

    private static int[] SubscribersOf(GroupAssignorInput input, int topic) =>
        [.. Enumerable.Range(0, input.Members.Count).Where(m => input.Classes[input.Members[m].Class].Contains(topic))];

    private static int[] NumbersOf(GroupAssignorInput input, GroupPartitionSet assigned, int topic) =>
        [.. assigned.Where(p => p.Topic == input.Topics[topic].Id).Select(p => p.Index)];
}
