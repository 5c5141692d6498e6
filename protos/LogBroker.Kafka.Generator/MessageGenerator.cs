using Microsoft.CodeAnalysis;

namespace LogBroker.Kafka.Generator;

/// <summary>Generates a class for each message that a <c>.kafka</c> file describes, and one table of all APIs.</summary>
[Generator]
public sealed class MessageGenerator : IIncrementalGenerator
{
    private static readonly DiagnosticDescriptor InvalidFile = new(
        "KAFKA001", "A message file cannot be read", "{0}", "Messages", DiagnosticSeverity.Error, isEnabledByDefault: true);

    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        IncrementalValuesProvider<MessageFile> files = context.AdditionalTextsProvider
            .Where(static file => file.Path.EndsWith(".kafka", System.StringComparison.Ordinal))
            .Select(static (file, cancellation) =>
                MessageFile.Parse(Path.GetFileName(file.Path), file.GetText(cancellation)!.ToString()));
        context.RegisterSourceOutput(files, static (output, file) =>
        {
            if (file.Error is { } error)
            {
                output.ReportDiagnostic(Diagnostic.Create(InvalidFile, Location.None, error));
                return;
            }

            foreach (Message message in file.Messages)
            {
                output.AddSource(message.Name + ".g.cs", new MessageSource(message).ToString());
            }
        });
        context.RegisterSourceOutput(files.Collect(), static (output, all) =>
        {
            IEnumerable<MessageFile> apis = all.Where(f => f.Error is null && f.Key >= 0).OrderBy(f => f.Key);
            output.AddSource("KafkaApis.g.cs", ApisSource.Of(apis));
        });
    }
}
