using System.Runtime.InteropServices;
using LogBroker.KafkaClients;

const string Usage = """
    Confluent.Kafka and Streamiz as programs. Records are lines: KEY<tab>VALUE.
    The producer takes further settings from the lines KEY=VALUE of the variable CLIENT_PROPERTIES.
    The word "defaults", after TOPIC of produce, after TO or as PROTOCOL, leaves the client its default settings.

      produce SERVERS TOPIC                  writes what comes on standard input, idempotently; ends with 0 when all of it is acknowledged
      consume SERVERS TOPIC GROUP PROTOCOL   prints PARTITION<tab>OFFSET<tab>KEY<tab>VALUE until SIGTERM; PROTOCOL is classic or consumer
      count-words SERVERS FROM TO            writes how often each word of a topic was seen into another one, until SIGTERM
      copy SERVERS FROM TO                   copies a topic in transactions, until SIGTERM
    """;

using var stop = new CancellationTokenSource();
using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal =>
{
    signal.Cancel = true;
    stop.Cancel();
});
switch (args)
{
    case ["produce", var servers, var topic]:
        return LineProducer.Run(LineProducer.Idempotent(servers), topic, Console.In);
    case ["produce", var servers, var topic, "defaults"]:
        return LineProducer.Run(new() { BootstrapServers = servers }, topic, Console.In);
    case ["consume", var servers, var topic, var group, "defaults"]:
        LineConsumer.Run(LineConsumer.Default(servers, group), topic, Console.Out, stop.Token);
        return 0;
    case ["consume", var servers, var topic, var group, "classic" or "consumer"]:
        LineConsumer.Run(LineConsumer.Quick(servers, group, isClassic: args[4] == "classic"), topic, Console.Out, stop.Token);
        return 0;
    case ["count-words", var servers, var from, var to]:
        await WordCount.RunAsync(servers, from, to, usesDefaults: false, stop.Token);
        return 0;
    case ["count-words", var servers, var from, var to, "defaults"]:
        await WordCount.RunAsync(servers, from, to, usesDefaults: true, stop.Token);
        return 0;
    case ["copy", var servers, var from, var to]:
        TransactionalCopier.Run(servers, from, to, stop.Token);
        return 0;
    default:
        Console.Error.WriteLine(Usage);
        return 2;
}
