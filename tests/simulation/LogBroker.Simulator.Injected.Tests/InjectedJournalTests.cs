using LogBroker.Storage.Tests;
using LogBroker.TestKit;
using Xunit.Sdk;

namespace LogBroker.Simulator.Injected.Tests;

/// <summary>Crashing at every disk operation finds each bug that is injected into the journal.</summary>
[Guarantee("Acknowledged means durable")]
public sealed class InjectedJournalTests
{
    [Theory]
    [InlineData(601, JournalScript.Lazy, "records were acknowledged|is damaged")]
    [InlineData(602, JournalScript.Lazy, "but had only|another record|is damaged")]
    [InlineData(603, JournalScript.Eager, "records were acknowledged|is damaged|journal")]
    [InlineData(608, JournalScript.Lanes, "records were acknowledged|is damaged|journal")]
    public void CrashingAtEveryOperationFindsTheJournalBug(int bug, string kind, string harm)
    {
        InjectedBugs.Present = bug;
        try
        {
            XunitException found = Assert.ThrowsAny<XunitException>(() =>
            {
                foreach (long at in JournalScript.CrashPointsOf(kind).Sample(stride: 1, LossMode.LoseUnsynced))
                {
                    JournalScript.CheckCrashAt(kind, at, LossMode.LoseUnsynced);
                }
            });
            Assert.Matches(harm, found.Message);
        }
        finally
        {
            InjectedBugs.Present = 0;
        }
    }
}
