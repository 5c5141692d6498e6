using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>The survey of a command. The web console shares the other part.</summary>
internal sealed partial class TopicSurvey
{
    public TopicSurvey(CommandContext context, LogBrokerClient client)
        : this(client, context.CreateImpatientClient())
    {
    }
}
