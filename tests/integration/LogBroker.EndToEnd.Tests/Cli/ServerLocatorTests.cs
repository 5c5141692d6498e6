using LogBroker.Cli;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>Where <c>dev up</c> looks for logbrokerd.</summary>
public sealed class ServerLocatorTests : IDisposable
{
    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_option_and_the_variable_take_precedence_over_the_search()
    {
        string option = Program("said");
        string variable = Program("variable");
        string beside = Program("beside");
        string own = Path.GetDirectoryName(beside)!;
        Assert.Equal([option], ServerLocator.Find(option, name => variable, own, "/nowhere"));
        Assert.Equal([option], ServerLocator.Find(Path.GetDirectoryName(option), name => variable, own, "/nowhere"));
        Assert.Equal([variable], ServerLocator.Find(null, name => name == "LOGBROKERD" ? variable : null, own, "/nowhere"));
        Assert.Equal([beside], ServerLocator.Find(null, _ => null, own, "/nowhere"));
    }

    [Fact]
    public void The_path_comes_before_the_build_output_of_a_checkout()
    {
        string onPath = Program("bin");
        string built = Program("checkout/broker/LogBroker.Server/bin/Debug/net10.0");
        string own = Directory.CreateDirectory(_directory.File("checkout/client/LogBroker.Cli/bin/Debug/net10.0")).FullName;
        Assert.Equal([built], ServerLocator.Find(null, _ => null, own, "/nowhere"));
        string path = "/nowhere:" + Path.GetDirectoryName(onPath);
        Assert.Equal([onPath], ServerLocator.Find(null, name => name == "PATH" ? path : null, own, "/nowhere"));
        string release = Program("checkout/broker/LogBroker.Server/bin/Release/net10.0");
        Assert.Equal([release], ServerLocator.Find(null, _ => null, own, "/nowhere"));
    }

    [Fact]
    public void An_installed_program_finds_the_build_output_of_the_checkout_that_it_is_called_in()
    {
        string built = Program("checkout/broker/LogBroker.Server/bin/Release/net10.0");
        string called = Directory.CreateDirectory(_directory.File("checkout/docs")).FullName;
        Assert.Equal([built], ServerLocator.Find(null, _ => null, "/nowhere", called));
    }

    [Fact]
    public void A_tool_finds_the_tool_beside_it_before_one_on_the_path()
    {
        string beside = Program("tools");
        string path = Path.GetDirectoryName(Program("bin"))!;
        string own = _directory.File("tools/.store/logbroker/1.2.3/logbroker/1.2.3/tools/net10.0/any");
        Assert.Equal([beside], ServerLocator.Find(null, name => name == "PATH" ? path : null, own, "/nowhere"));
    }

    [Fact]
    public void An_assembly_is_run_by_dotnet()
    {
        string assembly = Program("assembly", "logbrokerd.dll");
        string[] command = [.. ServerLocator.Find(Path.GetDirectoryName(assembly), _ => null, "/nowhere", "/nowhere")];
        Assert.Equal("dotnet", Path.GetFileName(command[0]));
        Assert.Equal(assembly, command[1]);
    }

    [Fact]
    public void If_the_server_is_not_found_all_searched_paths_are_named()
    {
        CliException failure = Assert.Throws<CliException>(() => ServerLocator.Find(null, _ => null, _directory.Path, "/nowhere"));
        Assert.Equal(3, (int)failure.Exit);
        Assert.All(
            [_directory.Path, "PATH", "broker/LogBroker.Server/bin"],
            place => Assert.Contains(place, failure.Message, StringComparison.Ordinal));
        Assert.All(["--server-path", "LOGBROKERD"], place => Assert.Contains(place, failure.Hint!, StringComparison.Ordinal));
        CliException wrong = Assert.Throws<CliException>(() => ServerLocator.Find("/none", _ => null, _directory.Path, "/nowhere"));
        Assert.Equal(2, (int)wrong.Exit);
    }

    private string Program(string directory, string name = "logbrokerd")
    {
        string path = Path.Combine(Directory.CreateDirectory(_directory.File(directory)).FullName, name);
        File.WriteAllText(path, "");
        return path;
    }
}
