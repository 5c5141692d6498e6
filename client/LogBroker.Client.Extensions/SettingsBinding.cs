using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace LogBroker.Client.Extensions;

/// <summary>Copies one entry of a section into the options.</summary>
internal delegate void Setter<T>(ref T options, IConfigurationSection entry);

/// <summary>
/// Reads settings from configuration, without reflection. An unknown key or an invalid value throws an error that names it: a program that
/// does not start is better than a setting that is silently ignored.
/// </summary>
internal static class SettingsBinding
{
    private static readonly string[] Groups =
    [
        nameof(LogBrokerSettings.Producers), nameof(LogBrokerSettings.Consumers), nameof(LogBrokerSettings.Handlers),
        nameof(LogBrokerSettings.Health), nameof(ConsumerOptions.Read),
    ];

    private static readonly Dictionary<string, Setter<LogBrokerHealthOptions>> Health = new(StringComparer.OrdinalIgnoreCase)
    {
        [nameof(LogBrokerHealthOptions.Groups)] = static (ref o, e) => Array.ForEach(SettingValue.List(e), o.Groups.Add),
        [nameof(LogBrokerHealthOptions.LagDegraded)] = static (ref o, e) =>
            o.LagDegraded = SettingValue.IsNone(e) ? null : SettingValue.Number<long>(e),
        [nameof(LogBrokerHealthOptions.LagUnhealthy)] = static (ref o, e) =>
            o.LagUnhealthy = SettingValue.IsNone(e) ? null : SettingValue.Number<long>(e),
        [nameof(LogBrokerHealthOptions.LagTimeDegraded)] = static (ref o, e) =>
            o.LagTimeDegraded = SettingValue.IsNone(e) ? null : SettingValue.Time(e),
    };

    private static readonly Dictionary<string, Setter<ProducerOptions>> Producer = new(StringComparer.OrdinalIgnoreCase)
    {
        [nameof(ProducerOptions.Acks)] = static (ref o, e) => o = o with { Acks = SettingValue.Choice<Acks>(e) },
        [nameof(ProducerOptions.EnableIdempotence)] = static (ref o, e) => o = o with { EnableIdempotence = SettingValue.Bool(e) },
        [nameof(ProducerOptions.Linger)] = static (ref o, e) => o = o with { Linger = SettingValue.Time(e) },
        [nameof(ProducerOptions.BatchBytes)] = static (ref o, e) => o = o with { BatchBytes = SettingValue.Number<int>(e) },
        [nameof(ProducerOptions.BufferBytes)] = static (ref o, e) => o = o with { BufferBytes = SettingValue.Number<long>(e) },
        [nameof(ProducerOptions.BatchesInFlightMax)] = static (ref o, e) => o = o with { BatchesInFlightMax = SettingValue.Number<int>(e) },
        [nameof(ProducerOptions.DeliveryTimeout)] = static (ref o, e) => o = o with { DeliveryTimeout = SettingValue.Time(e) },
        [nameof(ProducerOptions.AckTimeout)] = static (ref o, e) => o = o with { AckTimeout = SettingValue.Time(e) },
        [nameof(ProducerOptions.Compression)] = static (ref o, e) => o = o with { Compression = SettingValue.Choice<Compression>(e) },
        [nameof(ProducerOptions.Partitioner)] = static (ref o, e) => o = o with { Partitioner = SettingValue.Partitioner(e) },
        [nameof(ProducerOptions.CompressionLevel)] = static (ref o, e) =>
            o = o with { CompressionLevel = SettingValue.IsNone(e) ? null : SettingValue.Number<int>(e) },
        [nameof(ProducerOptions.CompressOversizedRecords)] =
            static (ref o, e) => o = o with { CompressOversizedRecords = SettingValue.Bool(e) },
        [nameof(ProducerOptions.PropagateTraceContext)] = static (ref o, e) => o = o with { PropagateTraceContext = SettingValue.Bool(e) },
    };

    private static readonly Dictionary<string, Setter<HandlerOptions>> Handler = new(StringComparer.OrdinalIgnoreCase)
    {
        [nameof(HandlerOptions.Concurrency)] = static (ref o, e) => o = o with { Concurrency = SettingValue.Number<int>(e) },
        [nameof(HandlerOptions.Order)] = static (ref o, e) => o = o with { Order = SettingValue.Choice<HandlingOrder>(e) },
        [nameof(HandlerOptions.Filter)] = static (ref o, e) => o = o with { Filter = e.Value },
        [nameof(HandlerOptions.SkipTombstones)] = static (ref o, e) => o = o with { SkipTombstones = SettingValue.Bool(e) },
        [nameof(HandlerOptions.ExactlyOnce)] = static (ref o, e) => o = o with { ExactlyOnce = SettingValue.Bool(e) },
        [nameof(HandlerOptions.Attempts)] = static (ref o, e) => o = o with { Attempts = SettingValue.Number<int>(e) },
        [nameof(HandlerOptions.RetryBackoff)] = static (ref o, e) => o = o with { RetryBackoff = SettingValue.Time(e) },
        [nameof(HandlerOptions.RetryBackoffMax)] = static (ref o, e) => o = o with { RetryBackoffMax = SettingValue.Time(e) },
        [nameof(HandlerOptions.OnFailure)] = static (ref o, e) => o = o with { OnFailure = SettingValue.Choice<FailurePolicy>(e) },
        [nameof(HandlerOptions.DeadLetterTopic)] = static (ref o, e) =>
            o = o with { DeadLetterTopic = SettingValue.IsNone(e) ? null : SettingValue.Text(e) },
        [nameof(HandlerOptions.AttemptTimeout)] = static (ref o, e) => o = o with { AttemptTimeout = SettingValue.Time(e) },
        [nameof(HandlerOptions.DrainTimeout)] = static (ref o, e) => o = o with { DrainTimeout = SettingValue.Time(e) },
        [nameof(HandlerOptions.PendingRecordsMax)] = static (ref o, e) => o = o with { PendingRecordsMax = SettingValue.Number<int>(e) },
        [nameof(HandlerOptions.BatchSize)] = static (ref o, e) => o = o with { BatchSize = SettingValue.Number<int>(e) },
        [nameof(HandlerOptions.BatchWait)] = static (ref o, e) => o = o with { BatchWait = SettingValue.Time(e) },
        [nameof(HandlerOptions.PendingBytesMax)] = static (ref o, e) => o = o with { PendingBytesMax = SettingValue.Number<long>(e) },
    };

    private static readonly Dictionary<string, Setter<ReadOptions>> Read = new(StringComparer.OrdinalIgnoreCase)
    {
        [nameof(ReadOptions.PrefetchBytes)] = static (ref o, e) => o = o with { PrefetchBytes = SettingValue.Number<int>(e) },
        [nameof(ReadOptions.FetchMaxBytes)] = static (ref o, e) => o = o with { FetchMaxBytes = SettingValue.Number<int>(e) },
        [nameof(ReadOptions.PartitionMaxBytes)] = static (ref o, e) => o = o with { PartitionMaxBytes = SettingValue.Number<int>(e) },
        [nameof(ReadOptions.FetchMinBytes)] = static (ref o, e) => o = o with { FetchMinBytes = SettingValue.Number<int>(e) },
        [nameof(ReadOptions.FetchMaxWait)] = static (ref o, e) => o = o with { FetchMaxWait = SettingValue.Time(e) },
        [nameof(ReadOptions.Isolation)] = static (ref o, e) => o = o with { Isolation = SettingValue.Choice<ReadIsolation>(e) },
        [nameof(ReadOptions.InflatedBytesMax)] = static (ref o, e) => o = o with { InflatedBytesMax = SettingValue.Number<int>(e) },
        [nameof(ReadOptions.UnreachableTimeout)] = static (ref o, e) => o = o with { UnreachableTimeout = SettingValue.Time(e) },
        [nameof(ReadOptions.AllowGaps)] = static (ref o, e) => o = o with { AllowGaps = SettingValue.Bool(e) },
        [nameof(ReadOptions.FailOnTruncation)] = static (ref o, e) => o = o with { FailOnTruncation = SettingValue.Bool(e) },
        [nameof(ReadOptions.ReuseBuffers)] = static (ref o, e) => o = o with { ReuseBuffers = SettingValue.Bool(e) },
        [nameof(ReadOptions.Filter)] = static (ref o, e) => o = o with { Filter = e.Value },
        [nameof(ReadOptions.AllowFollowers)] = static (ref o, e) => o = o with { AllowFollowers = SettingValue.Bool(e) },
    };

    private static readonly Dictionary<string, Setter<ConsumerOptions>> Consumer = new(StringComparer.OrdinalIgnoreCase)
    {
        [nameof(ConsumerOptions.GroupId)] = static (ref o, e) => o = o with { GroupId = SettingValue.Text(e) },
        [nameof(ConsumerOptions.Topics)] = static (ref o, e) => o = o with { Topics = SettingValue.List(e) },
        [nameof(ConsumerOptions.TopicRegex)] = static (ref o, e) => o = o with { TopicRegex = SettingValue.Text(e) },
        [nameof(ConsumerOptions.Filter)] = static (ref o, e) => o = o with { Filter = e.Value },
        [nameof(ConsumerOptions.GroupInstanceId)] = static (ref o, e) => o = o with { GroupInstanceId = SettingValue.Text(e) },
        [nameof(ConsumerOptions.Assignor)] = static (ref o, e) => o = o with { Assignor = SettingValue.Choice<Assignor>(e) },
        [nameof(ConsumerOptions.SessionTimeout)] = static (ref o, e) => o = o with { SessionTimeout = SettingValue.Time(e) },
        [nameof(ConsumerOptions.RebalanceTimeout)] = static (ref o, e) => o = o with { RebalanceTimeout = SettingValue.Time(e) },
        [nameof(ConsumerOptions.MaxPollInterval)] = static (ref o, e) => o = o with { MaxPollInterval = SettingValue.Time(e) },
        [nameof(ConsumerOptions.UnreachableTimeout)] = static (ref o, e) => o = o with { UnreachableTimeout = SettingValue.Time(e) },
        [nameof(ConsumerOptions.AutoOffsetReset)] = static (ref o, e) =>
            o = o with { AutoOffsetReset = SettingValue.Choice<AutoOffsetReset>(e) },
        [nameof(ConsumerOptions.CommitMode)] = static (ref o, e) => o = o with { CommitMode = SettingValue.Choice<CommitMode>(e) },
        [nameof(ConsumerOptions.CommitInterval)] = static (ref o, e) => o = o with { CommitInterval = SettingValue.Time(e) },
        [nameof(ConsumerOptions.Read)] = static (ref o, e) => o = o with { Read = Bind(e, o.Read, Read) },
    };

    private static readonly Dictionary<string, Setter<LogBrokerSettings>> Settings = new(StringComparer.OrdinalIgnoreCase)
    {
        [nameof(LogBrokerSettings.Servers)] = static (ref s, e) => s.Servers = string.Join(',', SettingValue.List(e)),
        [nameof(LogBrokerSettings.ClientId)] = static (ref s, e) => s.ClientId = SettingValue.Text(e),
        [nameof(LogBrokerSettings.Tls)] = static (ref s, e) => s.Tls = SecurityBinding.TlsOf(e),
        [nameof(LogBrokerSettings.Credentials)] = static (ref s, e) => s.Credentials = SecurityBinding.CredentialsOf(e),
        [nameof(LogBrokerSettings.SaslPlaintext)] = static (ref s, e) => s.SaslPlaintext = SettingValue.Bool(e),
        [nameof(LogBrokerSettings.Rack)] = static (ref s, e) => s.Rack = SettingValue.Text(e),
        [nameof(LogBrokerSettings.ConnectTimeout)] = static (ref s, e) => s.ConnectTimeout = SettingValue.Time(e),
        [nameof(LogBrokerSettings.NodeConnectTimeout)] = static (ref s, e) => s.NodeConnectTimeout = SettingValue.Time(e),
        [nameof(LogBrokerSettings.RequestTimeout)] = static (ref s, e) => s.RequestTimeout = SettingValue.Time(e),
        [nameof(LogBrokerSettings.MetadataMaxAge)] = static (ref s, e) => s.MetadataMaxAge = SettingValue.Time(e),
        [nameof(LogBrokerSettings.RetryBackoff)] = static (ref s, e) => s.RetryBackoff = SettingValue.Time(e),
        [nameof(LogBrokerSettings.RetryBackoffMax)] = static (ref s, e) => s.RetryBackoffMax = SettingValue.Time(e),
        [nameof(LogBrokerSettings.Consumers)] = static (ref s, e) =>
            BindNamed(e, s.Consumers, Consumer, static name => new ConsumerOptions { GroupId = name }),
        [nameof(LogBrokerSettings.Producers)] = static (ref s, e) => BindNamed(e, s.Producers, Producer, static _ => new ProducerOptions()),
        [nameof(LogBrokerSettings.Handlers)] = static (ref s, e) => BindNamed(e, s.Handlers, Handler, static _ => new HandlerOptions()),
        [nameof(LogBrokerSettings.Health)] = static (ref s, e) => Bind(e, s.Health, Health),
    };

    /// <summary>True for the name of an option, and false for a section that only groups options.</summary>
    public static bool IsOption(string key) =>
        !Groups.Contains(key, StringComparer.OrdinalIgnoreCase)
        && (Settings.ContainsKey(key) || Producer.ContainsKey(key) || Consumer.ContainsKey(key) || Handler.ContainsKey(key)
            || Read.ContainsKey(key) || Health.ContainsKey(key));

    /// <summary>Copies a section into the settings.</summary>
    /// <exception cref="OptionsValidationException">A key is unknown or a value is wrong; the message names it.</exception>
    public static void Bind(IConfiguration configuration, LogBrokerSettings settings) => Bind(configuration, settings, Settings);

    /// <summary>Copies a section into options, by a setter for each key.</summary>
    public static T Bind<T>(IConfiguration section, T options, Dictionary<string, Setter<T>> setters)
    {
        foreach (IConfigurationSection entry in SettingValue.Entries(section))
        {
            if (!setters.TryGetValue(entry.Key, out Setter<T>? set))
            {
                string known = string.Join(", ", setters.Keys.Order(StringComparer.Ordinal));
                throw SettingValue.Invalid(entry, $"is not a setting; the valid keys are {known}");
            }

            set(ref options, entry);
        }

        return options;
    }

    private static void BindNamed<T>(
        IConfigurationSection section, IDictionary<string, T> all, Dictionary<string, Setter<T>> setters, Func<string, T> create)
    {
        foreach (IConfigurationSection entry in SettingValue.Entries(section))
        {
            all[entry.Key] = Bind(entry, all.TryGetValue(entry.Key, out T? known) ? known : create(entry.Key), setters);
        }
    }
}

/// <summary>Checks the settings with the rules of the client itself.</summary>
internal sealed class SettingsValidation : IValidateOptions<LogBrokerSettings>
{
    public ValidateOptionsResult Validate(string? name, LogBrokerSettings options)
    {
        List<string> failures = [];
        Collect(string.Empty, () => options.ToOptions(null, null).Validate());
        foreach ((string consumer, ConsumerOptions chosen) in options.Consumers)
        {
            Collect($"{nameof(options.Consumers)}:{consumer}: ", chosen.Validate);
        }

        foreach ((string producer, ProducerOptions chosen) in options.Producers)
        {
            Collect($"{nameof(options.Producers)}:{producer}: ", chosen.Validate);
        }

        foreach ((string handler, HandlerOptions chosen) in options.Handlers)
        {
            Collect($"{nameof(options.Handlers)}:{handler}: ", chosen.Validate);
        }

        Collect($"{nameof(options.Health)}: ", options.Health.Validate);
        return failures.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(failures);

        void Collect(string where, Action validate)
        {
            try
            {
                validate();
            }
            catch (Exception e) when (e is ArgumentException or FormatException or LogBrokerException)
            {
                failures.Add(where + e.Message);
            }
        }
    }
}
