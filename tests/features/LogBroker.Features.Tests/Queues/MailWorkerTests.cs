using LogBroker.Client;
using LogBroker.Queues;
using LogBroker.Features.Tests.Handling;

namespace LogBroker.Features.Tests.Queues;

/// <summary>docs/guides/queues.md, with its example as a process and its commands.</summary>
public sealed class MailWorkerTests(HandlerBroker broker) : IClassFixture<HandlerBroker>
{
    private static readonly string Project = Path.Combine(RepositoryRoot.Path, "docs", "examples", "MailWorker");
    private static readonly string Guide = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs", "guides", "queues.md"));

    [Fact]
    public void The_guide_has_the_whole_program_and_every_setting() => Assert.All(
        QueueConfigKeys.All.Select(key => $"`{key.Name}`").Append(File.ReadAllText(Path.Combine(Project, "Program.cs"))),
        text => Assert.Contains(text, Guide, StringComparison.Ordinal));

    [Fact]
    public async Task It_sends_a_delayed_mail_and_after_a_redrive_the_one_that_failed()
    {
        Platform.RequireUnix("it stops the worker with SIGTERM");
        DirectoryInfo directory = Directory.CreateTempSubdirectory("logbroker-mail-");
        var built = new DirectoryInfo(AppContext.BaseDirectory);
        string program = Path.Combine(Project, "bin", built.Parent!.Name, built.Name, "MailWorker.dll");
        try
        {
            await using var worker = ProgramRun.Start(
                "dotnet", [program, "--ConnectionStrings:log", broker.Server.Servers], workingDirectory: directory.FullName);
            await broker.Client.UntilAsync("mailer", SkipWaits);
            await File.WriteAllTextAsync(Path.Combine(directory.FullName, "invoice.txt"), "42 euros\n");
            foreach (string command in Guide.Split('\n').Where(line => line.StartsWith("logbroker ", StringComparison.Ordinal)))
            {
                Assert.Equal((command, 0), (command, (await broker.CliAsync(command.Split(' ')[1..])).ExitCode));
            }

            await broker.Client.UntilAsync("mailer", c => c.Accepted == 3);
            Signals.Send(worker.ProcessId, Signals.Terminate);
            await worker.WaitForExitAsync(TimeSpan.FromMinutes(1));
            string[] sent = [.. worker.OutputLines.Where(line => line.StartsWith("sent ", StringComparison.Ordinal))];
            Assert.Equal((0, "welcome reminder invoice"), (worker.ExitCode, string.Join(' ', sent.Select(line => line.Split(' ')[1]))));
            Assert.All(sent, line => Assert.Contains(line, Guide, StringComparison.Ordinal));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private bool SkipWaits(QueueRecordCounts counts)
    {
        broker.Server.AdvanceQueueClock(TimeSpan.FromSeconds(counts.Accepted > 0 ? 10 : 0));
        return counts is { Accepted: 2, Dead: 1, Unfinished: 0 };
    }
}
