using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.HttpApi;

/// <summary>Names one delivery of a job, so that any node can settle it. The random worker id holds the job's lock.</summary>
internal sealed record JobReceipt(string Topic, int Partition, long Offset, int Attempt, long Generation, string WorkerId)
{
    public static JobReceipt Parse(string text)
    {
        if (text.Split('~') is [var topic, var p, var o, var a, var g, var worker]
            && int.TryParse(p, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            && long.TryParse(o, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            && int.TryParse(a, NumberStyles.None, CultureInfo.InvariantCulture, out int attempt)
            && long.TryParse(g, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long generation))
        {
            return new JobReceipt(topic, partition, offset, attempt, generation, worker);
        }

        throw new ArgumentException($"{ShownValue.Of(text)} is not a receipt; use the field receipt of the job that you took");
    }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Topic}~{Partition}~{Offset}~{Attempt}~{Generation}~{WorkerId}");
}
