using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The checker of the service's chaos run accepts only the repeats that a lost session explains.</summary>
public sealed class OrderHistoryTests
{
    /// <summary>Two orders with one key. A word is a call: the member, then the order. Member L has lost its session.</summary>
    [Theory]
    [InlineData("A0 B1", "")]
    [InlineData("L0 L1 A0 A1", "")]
    [InlineData("A0 A1 L0", "")]
    [InlineData("A0", "order 1 was never handled")]
    [InlineData("A0 B0 B1", "order 0 was handled by A and B, and no lost session explains that")]
    [InlineData("L0 A0 A1 B1", "order 1 was handled by A and B, and no lost session explains that")]
    [InlineData("L0 A0 B0 B1", "order 0 was handled by L and A and B, and no lost session explains that")]
    [InlineData("L0 L0 A1", "order 0 was handled by L and L, and no lost session explains that")]
    [InlineData("L1 A0 A1", "the orders of key were not handled in order")]
    [InlineData("L0 L1 A1 A0", "the orders of key were not handled in order")]
    public void Each_history_gets_the_expected_verdict(string calls, string verdict)
    {
        var ownerships = "ABL".ToDictionary(name => name, name => new Ownership($"{name}") { IsLost = name == 'L' });
        var history = new OrderHistory();
        foreach (string call in calls.Split(' '))
        {
            int order = call[1] - '0';
            history.Handled.Enqueue(new HandledOrder(order, "key", Offset: order, ownerships[call[0]]));
        }

        Assert.Equal(verdict, string.Concat(history.Check([0, 1])));
    }
}
