namespace LogBroker.Bench.Report.Charts;

/// <summary>Colours of Okabe and Ito, which people with any kind of colour blindness can tell apart.</summary>
internal static class Palette
{
    public static string ColourOf(Contender contender) => contender.System switch
    {
        Contender.Ours => contender.HasDefaults ? "#0072b2" : "#56b4e9",
        Contender.Kafka => contender.HasDefaults ? "#d55e00" : "#e69f00",
        _ => "#009e73",
    };
}
