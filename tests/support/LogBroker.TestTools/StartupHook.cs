using System.Runtime.InteropServices;

/// <summary>
/// With this library in DOTNET_STARTUP_HOOKS, a program writes a line to stderr whenever one of our assemblies binds a function of a native
/// library, which it does before its first call. .NET demands this name, outside all namespaces.
/// </summary>
internal static class StartupHook
{
    public static void Initialize()
    {
        AppDomain.CurrentDomain.AssemblyLoad += static (_, loaded) => Watch(loaded.LoadedAssembly);
        Array.ForEach(AppDomain.CurrentDomain.GetAssemblies(), Watch);
    }

    private static void Watch(System.Reflection.Assembly assembly)
    {
        if (assembly.GetName().Name is { } name && name.StartsWith("logbroker", StringComparison.OrdinalIgnoreCase))
        {
            NativeLibrary.SetDllImportResolver(assembly, (library, _, _) =>
            {
                Console.Error.WriteLine($"native call: {library} by {name}");
                return 0;
            });
        }
    }
}
