using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>The CLI-only part of the class. The other part is shared with the web console.</summary>
internal sealed partial class TopicSurvey
{
    public TopicSurvey(CommandContext context, LogBrokerClient client)
        : this(client, context.CreateImpatientClient())
    {
    }
}
