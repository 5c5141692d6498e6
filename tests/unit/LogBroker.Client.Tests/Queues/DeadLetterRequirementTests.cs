namespace LogBroker.Client.Tests;

public sealed class DeadLetterRequirementTests
{
    [Fact]
    public void A_dead_letter_topic_that_the_caller_may_not_see_counts_as_set()
    {
        var unset = new QueueDefinition("mailer", ["mails"], [new(QueueSetting.DeadLetterTopic, "", IsDefault: true)]);
        var refusal = Assert.Throws<LogBrokerException>(() => DeadLetterRequirement.Check(unset));
        Assert.Contains("--dead-letter-topic mails.dead", refusal.Message);
        DeadLetterRequirement.Check(unset with { Settings = [] });
    }
}
