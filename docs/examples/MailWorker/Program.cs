using LogBroker.Client;
using LogBroker.Client.Extensions;

var builder = Host.CreateApplicationBuilder(args);
builder.Configuration["ConnectionStrings:log"] ??= "localhost:7070";
builder.AddLogBrokerClient("log");
builder.Services.AddLogBrokerProducer<string, Mail>("mails");
builder.Services.AddLogBrokerQueueHandler<Mailer>(topic: "mails", queue: "mailer", options => options with { Attempts = 3 });
builder.Services.AddLogBrokerTopic("mails");
using var host = builder.Build();
try
{
    await host.StartAsync();
}
catch (OperationCanceledException)
{
    return;    // Ctrl-C while the start waits for the broker
}

// Any producer can add jobs. Jobs with the same key run one after the other.
var mails = host.Services.GetRequiredService<IProducer<string, Mail>>();
await mails.ScheduleAsync("ada", new Mail("reminder"), DateTimeOffset.UtcNow.AddSeconds(10));
await mails.ProduceAsync("ada", new Mail("welcome"));
await mails.ProduceAsync("bob", new Mail("invoice", Attachment: "invoice.txt"));

await host.WaitForShutdownAsync();

internal sealed record Mail(string Subject, string? Attachment = null);

// Returning accepts the job. Throwing retries it, and the last attempt makes it a dead letter.
internal sealed class Mailer : IRecordHandler<string, Mail>
{
    public async Task HandleAsync(Record<string, Mail> record, CancellationToken cancellationToken)
    {
        string text = record.Value.Attachment is { } file ? await File.ReadAllTextAsync(file, cancellationToken) : "no attachment";
        Console.WriteLine($"sent {record.Value.Subject} to {record.Key} in attempt {record.Attempt}: {text.Trim()}");
    }
}
