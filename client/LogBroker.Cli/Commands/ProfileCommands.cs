using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>profile set</c>, <c>use</c>, <c>list</c> and <c>delete</c>. They do not contact a broker.</summary>
internal static class ProfileCommands
{
    private const int NameCharsMax = 64;

    /// <summary>Creates the command group.</summary>
    public static CliCommand Create() => new("profile", "Keep servers and credentials under a name.") { Set(), Use(), List(), Delete() };

    private static Argument<string> Name() => new("name") { HelpName = "NAME", Description = "The profile." };

    private static CliCommand Set()
    {
        Argument<string> name = Name();
        var password = new PasswordSource();
        Option<string?> token = Options.Text("--token-file", null, "FILE", "Read the token from this file on every use.");
        return new CliCommand("set", "Create or replace a profile, from -s, --tls, --tls-dir, --tls-ca and --user.")
        {
            Arguments = { name },
            Options = { password.Stdin, password.File, token },
            Examples =
            [
                ("profile set admin -s host1,host2 --tls-dir certs/admin", "with a client certificate"),
                ("profile set shop -s host1 --tls-ca ca.crt --user shop", "prompts for the password, and stores it"),
            ],
            Details = "The first profile becomes the current one. For files, a profile stores the path, not the content.",
            Run = async (context, ct) =>
            {
                string chosen = context.Arguments.GetRequiredValue(name);
                if (chosen.Length is 0 or > NameCharsMax || chosen.Any(c => char.IsControl(c) || char.IsWhiteSpace(c)))
                {
                    throw CliException.Usage($"NAME: {ShownValue.Of(chosen)} is not one word of at most {NameCharsMax} characters");
                }

                ClientProfile profile = await BuildProfileAsync(context, password, ConnectionResolver.PathOf(context, token), ct);
                ProfileFile file = Load(context);
                if (file.Profiles.Count == 0)
                {
                    file.Current = chosen;
                }

                file.Profiles[chosen] = profile;
                Save(file);
                string use = file.Current == chosen
                    ? "it is the current one"
                    : $"use it with --profile {chosen}, or from now on: logbroker profile use {chosen}";
                context.ReportResult(RecordOf(file, chosen), $"saved profile {chosen} in {file.Location}; {use}");
                WarnOfOverrides(context);
                return ExitCode.Ok;
            },
        };
    }

    private static async Task<ClientProfile> BuildProfileAsync(
        CommandContext context, PasswordSource password, string? tokenFile, CancellationToken ct)
    {
        ClientProfile profile = ConnectionResolver.FromOptions(context) with
        {
            PasswordFile = ConnectionResolver.PathOf(context, password.File),
            TokenFile = tokenFile,
        };
        if (profile.Servers is null)
        {
            throw CliException.Usage("a profile needs its servers; add -s HOST:PORT,…");
        }

        if (profile is { User: not null, PasswordFile: null, TokenFile: null } || context.Arguments.GetValue(password.Stdin))
        {
            string user = profile.User ?? throw CliException.Usage("--password-stdin is given without a user; add --user NAME");
            profile = profile with { Password = await password.ReadAsync(context, user, isNew: false, ct) };
        }

        return ConnectionResolver.OrUsageError(() =>
        {
            if ((profile.PasswordFile ?? profile.TokenFile) is { } secretFile)
            {
                // Reading the file now rejects a pipe, which later commands could not read again.
                PemFiles.ReadText(secretFile);
            }

            profile.ToOptions().Validate();
            return profile;
        });
    }

    private static CliCommand Use()
    {
        Argument<string> name = Name();
        return new CliCommand("use", "Make a profile the current one.")
        {
            Arguments = { name },
            Examples = [("profile use admin", "for commands without --profile")],
            Run = (context, _) =>
            {
                ProfileFile file = Load(context);
                file.Current = RequireExisting(file, context.Arguments.GetRequiredValue(name));
                Save(file);
                context.ReportResult(RecordOf(file, file.Current), $"the current profile is {file.Current}");
                WarnOfOverrides(context);
                return Task.FromResult(ExitCode.Ok);
            },
        };
    }

    private static CliCommand List() => new("list", "List profiles, without their secrets.")
    {
        Examples = [("profile list", "")],
        Run = (context, _) =>
        {
            ProfileFile file = Load(context);
            context.List(
                "profiles",
                [.. file.Profiles.Keys.Order(StringComparer.Ordinal).Select(name => RecordOf(file, name))],
                "no profiles yet; see: logbroker profile set --help");
            return Task.FromResult(ExitCode.Ok);
        },
    };

    private static CliCommand Delete()
    {
        Argument<string> name = Name();
        return new CliCommand("delete", "Delete a profile.")
        {
            Arguments = { name },
            Examples = [("profile delete shop", "the files that it refers to are kept")],
            Run = (context, _) =>
            {
                ProfileFile file = Load(context);
                string chosen = RequireExisting(file, context.Arguments.GetRequiredValue(name));
                OutputRecord record = RecordOf(file, chosen);
                file.Profiles.Remove(chosen);
                if (file.Current == chosen)
                {
                    file.Current = null;
                }

                Save(file);
                context.ReportResult(record, $"deleted profile {chosen}" + (file.Current is null ? "; none is current" : ""));
                return Task.FromResult(ExitCode.Ok);
            },
        };
    }

    private static ProfileFile Load(CommandContext context) =>
        ConnectionResolver.OrUsageError(() => ProfileFile.Load(context.Host.Environment));

    private static void Save(ProfileFile file)
    {
        try
        {
            file.Save();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Unexpected, $"cannot save the profiles: {e.Message}", "LOGBROKER_PROFILES names another file");
        }
    }

    private static string RequireExisting(ProfileFile file, string name) => file.Profiles.ContainsKey(name)
        ? name
        : throw new CliException(ExitCode.NotFound, $"there is no profile {ShownValue.Of(name)}", "see: logbroker profile list");

    private static void WarnOfOverrides(CommandContext context)
    {
        string[] variables = ["LOGBROKER_SERVERS", "LOGBROKER_PROFILE"];
        foreach (string variable in variables.Where(v => !string.IsNullOrWhiteSpace(context.Host.Environment(v))))
        {
            context.Info($"note: {variable} is set, and overrides the current profile; unset it");
        }
    }

    private static OutputRecord RecordOf(ProfileFile file, string name)
    {
        ClientProfile profile = file.Profiles[name];
        bool hasToken = (profile.Token ?? profile.TokenFile) is not null;
        bool hasTls = profile.Tls ?? (hasToken || profile.User is not null);
        return new OutputRecord
        {
            { "name", name },
            { "current", name == file.Current, name == file.Current ? "yes" : "" },
            { "servers", profile.Servers },
            { "tls", profile.TlsDirectory ?? profile.CertificateFile ?? profile.AuthorityFile ?? (hasTls ? "system" : "") },
            { "user", profile.User ?? (hasToken ? "(token)" : "") },
        };
    }
}
