using LogBroker.Client;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;

namespace LogBroker.HttpApi;

/// <summary>
/// Writes each line of a collector's body as a record. The whole body has arrived before the first is sent, so one that is cut off writes
/// nothing. From then on nothing throws, and a line that is refused costs no other.
/// </summary>
internal sealed class LineWrites(HttpCall call, WriteTarget target, TopicMetadata topic)
{
    // Few lines are pending, because a record costs the producer more memory than a short line has bytes.
    private const int PendingLinesMax = 10_000;
    private const int PendingBytesMax = 2 * 1024 * 1024;

    private readonly KeyField? _keyField = call.Api.Text("keyField") is { } path ? new KeyField(path) : null;
    private readonly ProducerRecord _template = TemplateOf(call, target, topic);
    private readonly PendingRecords _pending = new(call.Api.Session.Producer, call.Topic);
    private readonly LineTally _tally = new();

    public static async Task WriteAsync(HttpCall call)
    {
        try
        {
            await call.Bodies.UseAsync(call, call.Bodies.LinesLimit, async body =>
            {
                var lines = new BodyLines(body, call.Context.Request.ContentType);
                WriteTarget target = await WriteTarget.OfAsync(call);
                await new LineWrites(call, target, await target.RefreshAsync()).SendAsync(lines);
            });
        }
        catch (BadHttpRequestException e) when (e.StatusCode == StatusCodes.Status408RequestTimeout)
        {
            throw new LogBrokerException(ErrorCode.Timeout, "the body arrived too slowly; send it again");
        }
    }

    private static ProducerRecord TemplateOf(HttpCall call, WriteTarget target, TopicMetadata topic)
    {
        if (target.Keys is not null && call.Api.Text("keyField") is null)
        {
            throw new ArgumentException("keySchema needs the parameter keyField");
        }

        if (target.Partition is { } partition)
        {
            OffsetFinder.CheckPartition(topic, partition);
        }

        var template = new ProducerRecord { Partition = target.Partition, Headers = RawHeaders.Of(call) };
        RecordChecks.Check(template);
        return SchemaEncoder.WithoutSchemaHeaders(template, ofKey: target.Keys is not null, ofValue: target.Values is not null);
    }

    /// <summary>Replaces JSON with its encoding, valid until the encoder's next use. Returns why it does not fit, or null.</summary>
    private static BrokerError? Encode(SchemaEncoder? encoder, ref ReadOnlyMemory<byte>? bytes, string what)
    {
        if (encoder is null || bytes is not { } json)
        {
            return null;
        }

        if (encoder.EncodeJsonOrText(json) is { } problem)
        {
            return new BrokerError(ErrorCode.InvalidRecord, $"the {what} {problem}");
        }

        bytes = encoder.Bytes;
        return null;
    }

    /// <summary>Stops at the first failure: the collector then sends all lines again, which duplicates the written ones.</summary>
    private async Task SendAsync(BodyLines lines)
    {
        while (!_tally.HasFailed && lines.Next() is { } line)
        {
            await SendAsync(lines.Number, line);
            if (_pending.Count >= PendingLinesMax || _pending.Bytes >= PendingBytesMax)
            {
                await CountPendingAsync();

                // Lines that fail before they are sent complete no I/O, and must not keep the thread.
                await Task.Yield();
                if (call.Cancellation.IsCancellationRequested)
                {
                    _tally.Fail(new BrokerError(ErrorCode.ShuttingDown, "the node is stopping, or the credentials expired"));
                }
            }
        }

        await CountPendingAsync();
        if (_tally.FirstRefusal is { } first)
        {
            call.Refusals.Add(call.Topic, _tally.Refused, first.Error);
        }

        await _tally.RespondAsync(call.Context);
    }

    private async Task CountPendingAsync()
    {
        foreach (PendingRecords.Result result in await _pending.WaitAsync())
        {
            _tally.Add(result.Number, result.Failure);
        }
    }

    private ValueTask SendAsync(int number, ReadOnlyMemory<byte> line)
    {
        ReadOnlyMemory<byte>? key = _keyField?.Of(line.Span);
        ReadOnlyMemory<byte>? value = line;
        if ((Encode(target.Keys, ref key, "key") ?? Encode(target.Values, ref value, "value")) is { } refusal)
        {
            _pending.Fail(number, refusal);
            return default;
        }

        return _pending.SendAsync(number, target.Place(_template with { Key = key, Value = value }, topic));
    }
}
