namespace LogBroker.Protocol;

/// <summary>Reads the filter of a reader, a consumer group or a queue. Pure.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SubscriptionFilter
{
    /// <summary>The form in which filters are stored and compared: without space at the ends, and "" for none.</summary>
    public static string Normalize(string? text) => text?.Trim() ?? "";

    /// <summary>Returns the query, null for blank text, or <see cref="ErrorCode.InvalidArgument"/> with the fault's position.</summary>
    public static Result<SearchExpression?> Parse(string text)
    {
        try
        {
            return SearchExpression.Parse(text);
        }
        catch (SearchSyntaxException e)
        {
            string shown = ShownValue.Of(text);
            return new BrokerError(ErrorCode.InvalidArgument, $"filter {shown} is wrong at character {e.Index + 1}: {e.Problem}")
            {
                Metadata = new Dictionary<string, string> { ["field"] = "filter", ["value"] = shown },
            };
        }
    }
}
