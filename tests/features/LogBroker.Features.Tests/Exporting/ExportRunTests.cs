using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>Where <c>topic export</c> starts, goes on and stops.</summary>
public sealed class ExportRunTests(DecodingBroker broker) : IClassFixture<DecodingBroker>, IDisposable
{
    private readonly ExportedDirectory _files = new();
    private readonly string _topic = $"t{Guid.NewGuid():N}";

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Each_run_adds_the_new_records_of_old_and_added_partitions_and_commits_their_ends()
    {
        await CreateAsync(records: 3);
        Assert.Contains("exported 3 records in 1 file", (await ExportAsync($" --group {_topic}")).Error);
        Assert.Contains("no new records", (await ExportAsync()).Error);

        await broker.Client.Topics.AddPartitionsAsync(_topic, 2);
        await ProduceAsync(2);
        await ProduceAsync(1, partition: 1);
        await broker.RunAsync($"group reset {_topic} {_topic} --to end --yes");
        await ExportAsync($" --group {_topic}");

        Assert.Equal([Name(0, 0), Name(0, 3), Name(1, 0)], _files.Names);
        Assert.Equal([0, 1, 2, 3, 4, 0], _files.Offsets);
        await ProduceAsync(4);
        await ExportAsync($" --group {_topic}");
        Assert.Equal([9, 1], (await broker.Client.Groups.GetCommittedAsync(_topic)).OrderBy(o => o.Partition).Select(o => o.Offset));
        Assert.Equal(_files.Files.Length + 1, Directory.GetFiles(_files.Path).Length);
    }

    [Fact]
    public async Task Runs_at_the_same_time_store_each_record_once()
    {
        await CreateAsync(records: 2000);
        await Task.WhenAll(ExportAsync(" --file-size 3KiB"), ExportAsync(" --file-size 4KiB"), ExportAsync(" --file-size 7KiB"));

        Assert.Equal(Enumerable.Range(0, 2000).Select(n => (long)n), _files.Offsets);
    }

    [Fact]
    public async Task Open_and_aborted_transactions_are_left_out_and_their_deletion_is_no_gap()
    {
        await CreateAsync(records: 1);
        await using TransactionalProducer producer = broker.Client.CreateTransactionalProducer(_topic);
        await using (var transaction = await producer.BeginAsync())
        {
            await transaction.EnqueueAsync(_topic, new ProducerRecord("aborted"u8.ToArray()));
            await transaction.FlushAsync();
            await ExportAsync();
            await transaction.AbortAsync();
        }

        await broker.Server.SettleAsync();
        Assert.Equal(3, (await broker.Client.ListOffsetsAsync(_topic, Position.End))[0].Offset);
        await ExportAsync();
        await TrimAsync(3);
        await ProduceAsync(1);
        await ExportAsync();

        Assert.Equal([0, 3], _files.Offsets);
    }

    [Fact]
    public async Task The_first_run_starts_at_the_oldest_record_and_later_deletions_stop_it_unless_gaps_are_allowed()
    {
        await CreateAsync(records: 4);
        await TrimAsync(2);
        await ExportAsync();
        await ProduceAsync(4);
        await TrimAsync(6);

        CliRun stopped = await ExportAsync(exitCode: 4);
        Assert.Contains("partition 0: offsets 4 to 5 were deleted before they were exported", stopped.Error);
        Assert.Contains("--allow-gaps", stopped.Error);
        Assert.Equal([Name(0, 2)], _files.Names);

        Assert.Contains("offsets 4 to 5 were deleted", (await ExportAsync(" --allow-gaps", exitCode: 8)).Error);
        await ExportAsync();
        Assert.Equal([2, 3, 6, 7], _files.Offsets);
    }

    [Fact]
    public async Task A_partition_that_had_no_file_yet_also_has_its_gap_found_once()
    {
        await CreateAsync(records: 0);
        await ExportAsync();
        await ProduceAsync(2);
        await TrimAsync(2);

        await ExportAsync(exitCode: 4);
        await ExportAsync(" --allow-gaps", exitCode: 8);
        await ExportAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_stops_at_the_files_of_another_topic_and_of_an_earlier_one(bool isStartFileLost)
    {
        await CreateAsync(records: 1);
        await ExportAsync();
        if (isStartFileLost)
        {
            File.Delete(Path.Combine(_files.Path, "_export.json"));
        }

        string[] before = Directory.GetFiles(_files.Path);
        await broker.RunAsync($"topic create other-{_topic}");
        CliRun other = await broker.RunAsync($"topic export other-{_topic} {_files.Path}", exitCode: 4);
        Assert.Contains($"is from the topic \"{_topic}\"", other.Error);
        await broker.Client.Topics.DeleteAsync(_topic);
        await CreateAsync(records: 5);
        Assert.Contains($"is from an earlier topic {_topic}", (await ExportAsync(exitCode: 4)).Error);
        Assert.Equal(before, Directory.GetFiles(_files.Path));
    }

    /// <summary>Kafka Connect's HDFS sink could not start after it had left such a file (confluentinc/kafka-connect-hdfs#230).</summary>
    [Fact]
    public async Task A_file_that_is_cut_off_is_named_and_not_replaced()
    {
        await CreateAsync(records: 1);
        await ExportAsync();
        File.WriteAllBytes(_files.Files[0], File.ReadAllBytes(_files.Files[0])[..^3]);

        Assert.Contains($"{Name(0, 0)} is damaged", (await ExportAsync(exitCode: 9)).Error);
        File.Delete(_files.Files[0]);
        await ExportAsync();
        Assert.Equal([0], _files.Offsets);
    }

    [Fact]
    public async Task Following_closes_files_by_age_finds_added_partitions_and_stops_at_a_new_topic()
    {
        await CreateAsync(records: 1);
        Task<CliRun> run = FollowAsync("50ms", TestContext.Current.CancellationToken);
        await Wait.UntilAsync(() => _files.Files.Length == 1 || run.IsCompleted);
        await broker.Client.Topics.AddPartitionsAsync(_topic, 2);
        await ProduceAsync(1);
        await ProduceAsync(1, partition: 1);
        await Wait.UntilAsync(() => _files.Files.Length == 3 || run.IsCompleted);

        await broker.Client.Topics.DeleteAsync(_topic);
        await CreateAsync(records: 5);

        Assert.Contains($"topic {_topic} was deleted", (await run).Error);
        Assert.Equal([0, 1, 0], _files.Offsets);
    }

    [Fact]
    public async Task Following_closes_files_by_size_and_Ctrl_C_leaves_the_rest_to_the_next_run()
    {
        await CreateAsync(records: 1);
        using var interrupt = new CancellationTokenSource();
        Task<CliRun> run = FollowAsync("1h", interrupt.Token);
        await Wait.UntilAsync(() => _files.Files.Length == 1 || run.IsCompleted);
        await ProduceAsync(100);
        await Wait.UntilAsync(() => _files.Files.Length >= 3 || run.IsCompleted);
        await interrupt.CancelAsync();

        Assert.Equal(130, (await run).ExitCode);
        await ExportAsync();
        Assert.Equal(Enumerable.Range(0, 101).Select(n => (long)n), _files.Offsets);
    }

    [Fact]
    public async Task Ctrl_C_does_not_hide_a_gap_from_the_exit_code()
    {
        await CreateAsync(records: 0);
        await ExportAsync();
        await ProduceAsync(2);
        await TrimAsync(1);
        using var interrupt = new CancellationTokenSource();
        Task<CliRun> run = FollowAsync("1h", interrupt.Token, "--allow-gaps");
        await Wait.UntilAsync(() => _files.Files.Length == 1 || run.IsCompleted);
        await interrupt.CancelAsync();

        Assert.Equal(8, (await run).ExitCode);
    }

    [Theory]
    [InlineData(" --file-size 1", 2, "--file-size: '1' is not a size from 1KiB to 512MiB")]
    [InlineData(" --file-age 1m", 2, "--file-age needs --follow")]
    [InlineData(" --endpoint http://127.0.0.1:1", 2, "URL takes s3://BUCKET/PREFIX or a directory")]
    [InlineData("", 3, "topic")]
    public async Task Bad_input_changes_nothing(string options, int exitCode, string message)
    {
        Assert.Contains(message, (await ExportAsync(options, exitCode)).Error);
        Assert.False(Directory.Exists(_files.Path));
    }

    private static string Name(int partition, long start) => $"{partition:D5}-{start:D20}.parquet";

    private async Task CreateAsync(int records)
    {
        await broker.RunAsync($"topic create {_topic} --partitions 1");
        await ProduceAsync(records);
    }

    private Task<CliRun> ProduceAsync(int records, int partition = 0) =>
        broker.RunAsync($"produce {_topic} -p {partition}", string.Concat(Enumerable.Repeat("record\n", records)));

    private Task<CliRun> TrimAsync(long before) => broker.RunAsync($"topic trim {_topic} -p 0 --before {before} --yes");

    private Task<CliRun> ExportAsync(string options = "", int exitCode = 0) =>
        broker.RunAsync($"topic export {_topic} {_files.Path}{options}", exitCode: exitCode);

    private Task<CliRun> FollowAsync(string age, CancellationToken interrupted, params string[] more) => CliRun.With(
        ["topic", "export", _topic, _files.Path, "-F", "--file-size", "1KiB", "--file-age", age, "-s", broker.Server.Servers, .. more],
        interrupted: interrupted);
}
