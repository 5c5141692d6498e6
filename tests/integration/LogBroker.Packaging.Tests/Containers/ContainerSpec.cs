namespace LogBroker.Packaging.Tests;

/// <summary>What a container engine is told.</summary>
/// <param name="Root">The root file system, which is read-only.</param>
/// <param name="User">UID:GID.</param>
/// <param name="Directory">The working directory.</param>
/// <param name="Command">The program and its arguments.</param>
/// <param name="Environment">All variables as NAME=VALUE; of two with one name the last counts.</param>
/// <param name="Mounts">Directories of this machine, and their paths inside.</param>
internal sealed record ContainerSpec(
    string Root, string User, string Directory, string[] Command, string[] Environment, (string Source, string Path)[] Mounts)
{
    /// <summary>The same with more variables.</summary>
    internal ContainerSpec With(params IEnumerable<string> variables) => this with { Environment = [.. Environment, .. variables] };

    /// <summary>The command line in place of the broker, with patience for a loaded machine.</summary>
    internal ContainerSpec Client(string[] args) => With("LOGBROKER_TIMEOUT=2m") with { Command = ["logbroker", .. args] };
}
