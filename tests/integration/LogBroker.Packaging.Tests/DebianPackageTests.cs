namespace LogBroker.Packaging.Tests;

/// <summary>The Debian package, installed by dpkg into a root of its own.</summary>
[Collection(PackagesDefinition.Name)]
public sealed class DebianPackageTests(PackagesFixture packages)
{
    private string Package => Path.Combine(packages.Feed, $"logbroker_{packages.Version}_{PackagesFixture.DebianArchitecture}.deb");

    /// <summary>GitHub renames a release's file that has a tilde, so SHA256SUMS would name a missing one.</summary>
    [HeavyFact]
    public async Task A_pre_release_has_a_tilde_in_its_version_but_in_no_file_name()
    {
        Assert.Equal(packages.Version.Replace('-', '~') + "\n", await Command.OutputAsync("dpkg-deb", "--field", Package, "Version"));
        Assert.All(Directory.GetFiles(packages.Feed), file => Assert.Matches("^[A-Za-z0-9._-]+$", Path.GetFileName(file)));
    }

    [HeavyFact]
    public async Task It_installs_runs_keeps_changed_options_and_leaves_the_data()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && File.Exists("/usr/bin/systemd-sysusers"), "needs root and systemd-sysusers");
        string root = packages.NewDirectory();
        string In(string path) => Path.Combine(root, path);
        Directory.CreateDirectory(In("var/lib/dpkg"));
        Directory.CreateDirectory(In("etc"));
        await File.WriteAllTextAsync(In("etc/passwd"), "root:x:0:0::/root:/bin/sh\n");
        await File.WriteAllTextAsync(In("etc/group"), "root:x:0:\n");
        // The root has no other packages: the scripts and the programs use those of this machine.
        Task<string> DpkgAsync(params string[] args) => Command.OutputAsync(
            "dpkg", ["--root", root, "--log", In("dpkg.log"), "--force-script-chrootless,depends,unsafe-io", .. args]);

        Assert.Contains("systemctl enable --now logbrokerd", await DpkgAsync("--install", Package), StringComparison.Ordinal);
        string[] user = Assert.Single(File.ReadLines(In("etc/passwd")).Select(line => line.Split(':')), fields => fields[0] == "logbroker");
        Assert.Equal($"{user[2]} {user[3]} 750\n", await Command.OutputAsync("stat", "-c", "%u %g %a", In("var/lib/logbroker")));
        Assert.All(
            ["logbroker", "logbrokerd"],
            name => Assert.True(File.Exists(root + new FileInfo(In("usr/bin/" + name)).LinkTarget), name + " leads nowhere"));
        Assert.All(
            [
                "usr/share/man/man1/logbroker.1.gz", "usr/share/bash-completion/completions/logbroker",
                "usr/lib/systemd/system/logbroker-mirror.service", "opt/logbroker/lib/LogBroker.Mirror.dll",
            ],
            file => Assert.True(File.Exists(In(file)), file + " is missing"));
        string start = File.ReadLines(In("usr/lib/systemd/system/logbrokerd.service"))
            .Single(line => line.StartsWith("ExecStart=", StringComparison.Ordinal))["ExecStart=".Length..];
        await MainJob.DoAsync(root + Path.GetDirectoryName(start), In("var/lib/logbroker"));

        await File.WriteAllTextAsync(In("etc/logbroker/logbrokerd.env"), "LOGBROKER__Node__Rack=a\n");
        await DpkgAsync("--install", Package);
        Assert.Equal("LOGBROKER__Node__Rack=a\n", await File.ReadAllTextAsync(In("etc/logbroker/logbrokerd.env")));

        Assert.Contains("is kept", await DpkgAsync("--purge", "logbroker"), StringComparison.Ordinal);
        Assert.False(Directory.Exists(In("opt/logbroker")) || Directory.Exists(In("etc/logbroker")));
        Assert.True(File.Exists(In("var/lib/logbroker/data/meta.json")));
    }
}
