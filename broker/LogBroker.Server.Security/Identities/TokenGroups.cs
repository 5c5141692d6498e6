using System.Buffers.Text;
using System.Text.Json;
using LogBroker.Metadata;
using LogBroker.Protocol;
using Microsoft.IdentityModel.JsonWebTokens;

namespace LogBroker.Server.Security;

/// <summary>Reads the groups of a token. Pure.</summary>
internal static class TokenGroups
{
    /// <summary>
    /// Adds the groups in a claim to an identity, without those that no ACL can name. A token without the claim has none. It is refused if
    /// its groups are unknown, because it might escape a DENY.
    /// </summary>
    public static AuthResult Add(Identity identity, JsonWebToken token, string claim)
    {
        using var json = JsonDocument.Parse(Base64Url.DecodeFromChars(token.EncodedPayload));
        JsonElement claims = json.RootElement;
        if (AreLeftOut(claims, claim))
        {
            return AuthResult.Failed(
                $"the token says that its claim {ShownValue.Of(claim)} was left out, as for a user in too many groups; "
                + "let the identity provider list only the groups that are assigned to this application");
        }

        JsonElement value = Find(claims, claim);
        JsonElement[] groups = value.ValueKind switch
        {
            JsonValueKind.Undefined or JsonValueKind.Null => [],
            JsonValueKind.Array => [.. value.EnumerateArray()],
            _ => [value],
        };
        if (groups.Any(group => group.ValueKind != JsonValueKind.String))
        {
            return AuthResult.Failed($"the token's claim {ShownValue.Of(claim)} is neither a group's name nor a list of names");
        }

        IEnumerable<string> names = groups.Select(group => group.GetString()!).Where(name => AccessChecks.ProblemOfGroup(name) is null);
        return AuthResult.Of(identity with { Groups = [.. names.Distinct()] });
    }

    /// <summary>By a distributed claim (OpenID Connect Core, 5.6.2), or by the <c>hasgroups</c> of Entra ID.</summary>
    private static bool AreLeftOut(JsonElement claims, string claim) =>
        Find(Find(claims, "_claim_names"), claim).ValueKind != JsonValueKind.Undefined
        || (claim == "groups" && Find(claims, "hasgroups").ValueKind is JsonValueKind.True or JsonValueKind.String);

    private static JsonElement Find(JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out JsonElement value) ? value : default;
}
