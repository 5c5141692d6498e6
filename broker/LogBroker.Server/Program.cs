using LogBroker.Server;

return await CommandLine.Run(args, ServerNode.RunAsync);

/// <summary>
/// Declared so that ASP.NET Core's generator does not make it public. Tests that use LogBroker.Testing refer to this assembly, and a public
/// class would collide with the one in their <c>WebApplicationFactory&lt;Program&gt;</c>.
/// </summary>
internal sealed partial class Program;
