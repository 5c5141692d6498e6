namespace LogBroker.Packaging.Tests;

/// <summary>The settings with which a container engine starts a container.</summary>
/// <param name="Root">The root file system, which is read-only.</param>
/// <param name="User">UID:GID.</param>
/// <param name="Directory">The working directory.</param>
/// <param name="Command">The program and its arguments.</param>
/// <param name="Environment">All variables as NAME=VALUE; of two with one name the last counts.</param>
/// <param name="Mounts">Directories of this machine, and their paths inside.</param>
internal sealed record ContainerSpec(
    string Root, string User, string Directory, string[] Command, string[] Environment, (string Source, string Path)[] Mounts)
{
    /// <summary>Returns a copy with more environment variables.</summary>
    internal ContainerSpec With(params IEnumerable<string> variables) => this with { Environment = [.. Environment, .. variables] };

    /// <summary>Runs the CLI instead of the broker, with a timeout long enough for a busy machine.</summary>
    internal ContainerSpec Client(string[] args) => With("LOGBROKER_TIMEOUT=2m") with { Command = ["logbroker", .. args] };
}
