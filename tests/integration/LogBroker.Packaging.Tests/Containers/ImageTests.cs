using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace LogBroker.Packaging.Tests;

/// <summary>The image by itself. <see cref="ComposeTests"/> and <see cref="ChartTests"/> run brokers in it.</summary>
[Collection(PackagesDefinition.Name)]
public sealed class ImageTests(PackagesFixture packages)
{
    [HeavyFact]
    public async Task The_image_has_no_shell_is_not_root_and_opens_no_ports_by_default()
    {
        Image image = await packages.ImageAsync();
        Assert.Empty(Directory.GetFiles(image.Root, "sh", SearchOption.AllDirectories));
        ContainerSpec spec = await image.SpecAsync(packages.NewDirectory());
        // The user must be numeric, because Kubernetes cannot verify that a named user is not root.
        Assert.Matches("^[1-9][0-9]*:[1-9][0-9]*$", spec.User);

        await using var network = await Network.CreateAsync(packages.NewDirectory());
        Command refused = await network.RunAsync(await network.AddHostAsync(), spec);
        Assert.Equal(78, refused.ExitCode);
        Assert.Contains("--insecure", refused.Error, StringComparison.Ordinal);
    }

    /// <summary>Helm demands the version in the chart itself. Everything else reads it from Directory.Build.props.</summary>
    [Fact]
    public void The_chart_has_the_version_of_the_product()
    {
        string version = XDocument.Load(Command.InRepository("Directory.Build.props")).Descendants("Version").Single().Value;
        string chart = File.ReadAllText(Command.InRepository("deploy/helm/logbroker/Chart.yaml"));
        var named = Regex.Matches(chart, "(?m)^(?:version|appVersion): (.+)").Select(match => match.Groups[1].Value);
        Assert.Equal([version], named.Distinct());
    }
}
