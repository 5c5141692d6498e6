using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.Server.Security;

/// <summary>Finds the user of a certificate: its common name, or by rules as in Kafka's ssl.principal.mapping.rules. Immutable.</summary>
internal sealed partial class PrincipalMapping
{
    private const string Key = "Auth:PrincipalMappingRules";

    private static readonly TimeSpan MatchTimeout = TimeSpan.FromSeconds(1);
    private static readonly Func<string, string?> KeepWhole = name => name;

    private readonly List<Func<string, string?>> _rules = [];

    /// <exception cref="FormatException">A rule is malformed.</exception>
    public PrincipalMapping(string rules)
    {
        for (string rest = rules.Trim(); rest.Length > 0;)
        {
            Match rule = RuleSyntax().Match(rest);
            if (!rule.Success)
            {
                throw new FormatException($"has no rule at {ShownValue.Of(rest)}");
            }

            _rules.Add(rule.Groups["pattern"].Success
                ? RuleOf(rule.Groups["pattern"].Value, rule.Groups["to"].Value, rule.Groups["case"].Value)
                : KeepWhole);
            rest = rest[rule.Length..];
        }
    }

    /// <summary>The identity of a trusted certificate.</summary>
    public AuthResult Authenticate(X509Certificate2 certificate)
    {
        try
        {
            var subject = new CertificateSubject(certificate.SubjectName);
            string[] ids = [.. CertificateChecks.UrisOf(certificate).Where(uri => SpiffeId().IsMatch(uri))];
            string? spiffeId = ids is [var only] ? only : null;
            string? user = _rules.Count == 0 ? subject.CommonName ?? spiffeId : Map(subject.Text, spiffeId ?? "");
            return user is not null ? AuthResult.Of(new Identity(user, Identity.ByCertificate)) : AuthResult.Failed(
                $"the certificate {ShownValue.Of(spiffeId ?? subject.Text)} " + (_rules.Count == 0
                    ? $"must have one common name (CN) or one SPIFFE ID, or the node needs {Key}"
                    : $"matches no rule of {Key}"));
        }
        catch (AsnContentException)
        {
            return AuthResult.Failed($"the certificate {ShownValue.Of(certificate.Subject)} has a malformed name");
        }
    }

    /// <summary>True when this subject maps to itself as the user name.</summary>
    public bool MapsToItself(string subject) => CertificateSubject.IsCanonical(subject) && Map(subject) == subject;

    /// <summary>Why no certificate can map to this subject as its user name, or null if one can.</summary>
    public string? ProblemOfSubject(string subject)
    {
        if (_rules.Count == 0)
        {
            return $"a certificate's user is its common name; give that without CN=, or set {Key}=DEFAULT for whole subjects";
        }

        if (Map(subject) is { } user && !PrincipalNames.IsSubject(user))
        {
            return $"{Key} maps this subject to {ShownValue.Of(user)}; give that name";
        }

        if (_rules[0] == KeepWhole && !CertificateSubject.IsCanonical(subject))
        {
            return "subjects are written like CN=shop,O=Example, without spaces between the parts; `logbroker whoami` shows a client's";
        }

        return null;
    }

    private static Func<string, string?> RuleOf(string pattern, string replacement, string letterCase)
    {
        Regex unanchored = Compile(pattern);
        Regex anchored = Compile($@"\A(?:{pattern})\z");

        // Java numbers named groups by their position, and .NET after all others.
        if (unanchored.GetGroupNames() is [_, "1", .., [not (>= '0' and <= '9'), ..]] && Reference().Matches(replacement).Any(IsNumber))
        {
            throw new FormatException($"refers by number to the groups of {ShownValue.Of(pattern)}, of which only some have names");
        }

        string substitution = Reference().Replace(replacement, reference => SubstitutionOf(reference, unanchored));
        return name => !anchored.IsMatch(name) ? null : (unanchored.Replace(name, substitution), letterCase) switch
        {
            (var user, "L") => user.ToLowerInvariant(),
            (var user, "U") => user.ToUpperInvariant(),
            (var user, _) => user,
        };
    }

    private static Regex Compile(string pattern)
    {
        try
        {
            // As in Java, \w and \d match only ASCII.
            return new Regex(pattern, RegexOptions.ECMAScript | RegexOptions.CultureInvariant, MatchTimeout);
        }
        catch (RegexParseException e)
        {
            throw new FormatException($"has the invalid pattern {ShownValue.Of(pattern)}: {e.Error} at offset {e.Offset}", e);
        }
    }

    private static bool IsNumber(Match reference) => reference.Groups["number"].Success;

    /// <summary>Translates a Java group reference. Rejects a missing group, which would give all certificates the same name.</summary>
    private static string SubstitutionOf(Match reference, Regex pattern)
    {
        if (reference.Value is ['\\', var escaped])
        {
            return escaped == '$' ? "$$" : $"{escaped}";
        }

        string group = reference.Groups[IsNumber(reference) ? "number" : "name"].Value;
        string[] known = IsNumber(reference) ? Array.ConvertAll(pattern.GetGroupNumbers(), n => $"{n}") : pattern.GetGroupNames();
        return known.LastOrDefault(k => IsNumber(reference) ? group.StartsWith(k, StringComparison.Ordinal) : group == k) is { } found
            ? "${" + found + "}" + group[found.Length..]
            : throw new FormatException($"refers to {reference.Value}, which is not a group of {ShownValue.Of(pattern.ToString())}");
    }

    private string? Map(params string[] names)
    {
        try
        {
            return _rules.SelectMany(rule => names.Where(name => name.Length > 0).Select(rule)).FirstOrDefault(user => user is not null);
        }
        catch (RegexMatchTimeoutException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"^(DEFAULT|RULE:(?<pattern>(\\.|[^\\/])*)/(?<to>(\\.|[^\\/])*)/(?<case>[LU]?))\s*(,[\s,]*|\z)")]
    private static partial Regex RuleSyntax();

    [GeneratedRegex(@"\\.|\$((?<number>[0-9]+)|\{(?<name>\w+)\})?")]
    private static partial Regex Reference();

    [GeneratedRegex(@"^spiffe://[a-z0-9._-]+(/[A-Za-z0-9._-]+)+\z")]
    private static partial Regex SpiffeId();
}
