using System.Text;

namespace LogBroker.Kafka.Generator;

/// <summary>Generates the source of the <c>KafkaApi</c> enum and of the table of each API's versions.</summary>
internal static class ApisSource
{
    public static string Of(IEnumerable<MessageFile> apis)
    {
        var numbers = new StringBuilder();
        var rows = new StringBuilder();
        foreach (MessageFile api in apis)
        {
            string flexible = api.FlexibleFrom == int.MaxValue ? "short.MaxValue" : api.FlexibleFrom.ToString();
            numbers.Append($"    {api.Name} = {api.Key},\n");
            rows.Append($"        new(KafkaApi.{api.Name}, {api.VersionMin}, {api.VersionMax}, {flexible}),\n");
        }

        return $$"""
            // Generated from the files in Messages.
            #pragma warning disable CS1591
            namespace LogBroker.Kafka;
            /// <summary>The APIs that have messages here, by their keys.</summary>
            public enum KafkaApi : short
            {
            {{numbers}}
            }

            /// <summary>The versions of each API that can be read and written.</summary>
            public static partial class KafkaApis
            {
                /// <summary>All APIs in order of their keys.</summary>
                public static global::System.Collections.Generic.IReadOnlyList<KafkaApiVersions> All { get; } =
                [
            {{rows}}
                ];
            }

            """;
    }
}
