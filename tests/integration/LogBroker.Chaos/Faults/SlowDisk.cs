using System.Globalization;

namespace LogBroker.Chaos;

/// <summary>
/// Fault 18: an LD_PRELOAD library, compiled on demand, that delays a node's fsyncs. Each call reads the delay from a file, so it can
/// change while the node runs.
/// </summary>
internal sealed class SlowDisk
{
    private const string Source = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <errno.h>
        #include <stdio.h>
        #include <stdlib.h>
        #include <sys/uio.h>
        #include <unistd.h>

        enum { LIE = -1, SYNCS_HANG = -2, HANGS = -3, FULL = -4 };

        static int milliseconds(void) {
            int value = 0;
            const char *control = getenv("SLOW_DISK_CONTROL");
            FILE *in = control ? fopen(control, "re") : NULL;
            if (!in) return 0;
            if (fscanf(in, "%d", &value) != 1) value = 0;
            fclose(in);
            return value;
        }

        static int call(const char *name, int file) {
            int wait;
            while ((wait = milliseconds()) == SYNCS_HANG || wait == HANGS) usleep(20000);
            if (wait == LIE) return 0;
            if (wait > 0) usleep(wait * 1000);
            int (*real)(int) = (int (*)(int))dlsym(RTLD_NEXT, name);
            return real(file);
        }

        int fsync(int file) { return call("fsync", file); }
        int fdatasync(int file) { return call("fdatasync", file); }

        #define WRITE(name, data_type, count_type) \
            ssize_t name(int file, data_type data, count_type count, off_t at) { \
                int mode; \
                while ((mode = milliseconds()) == HANGS) usleep(20000); \
                if (mode == FULL) { errno = ENOSPC; return -1; } \
                return ((ssize_t (*)(int, data_type, count_type, off_t))dlsym(RTLD_NEXT, #name))(file, data, count, at); \
            }

        WRITE(pwrite, const void *, size_t)
        WRITE(pwrite64, const void *, size_t)
        WRITE(pwritev, const struct iovec *, int)
        WRITE(pwritev64, const struct iovec *, int)
        """;

    /// <summary>Special delay value: fsync succeeds without flushing, like a disk with a faulty write cache.</summary>
    public const int Lie = -1;

    /// <summary>Special delay value: fsync hangs.</summary>
    public const int SyncsHang = -2;

    /// <summary>Special delay value: fsync and segment writes hang.</summary>
    public const int Hangs = -3;

    /// <summary>Special delay value: writes to segments fail with ENOSPC.</summary>
    public const int Full = -4;

    private readonly string _library;
    private readonly string _directory;

    private SlowDisk(string library, string directory)
    {
        _library = library;
        _directory = directory;
    }

    public static IReadOnlyList<FaultKind> All { get; } =
    [
        new("a slow disk", 3, (scenario, random) => Of(scenario, ProcessFaults.Leader(scenario, random), Milliseconds(random))),
    ];

    /// <summary>Compiles the library, which nodes load at their next start.</summary>
    /// <exception cref="FaultUnavailableException">There is no C compiler.</exception>
    public static async Task<SlowDisk> BuildAsync(string directory)
    {
        string source = Path.Combine(directory, "slow-disk.c");
        string library = Path.Combine(directory, "slow-disk.so");
        await File.WriteAllTextAsync(source, Source);
        await Shell.RunAsync("cc", "-shared", "-fPIC", "-O1", "-o", library, source, "-ldl");
        return new SlowDisk(library, directory);
    }

    /// <summary>The environment variables that make a node load the library.</summary>
    public IReadOnlyDictionary<string, string> EnvironmentOf(int node) => new Dictionary<string, string>
    {
        ["LD_PRELOAD"] = _library,
        ["LOGBROKER_LIBC"] = "preload",
        ["SLOW_DISK_CONTROL"] = Control(node),
    };

    /// <summary>Sets the delay added to a node's fsyncs: 0 for none, or a special value such as <see cref="Lie"/>.</summary>
    public void Delay(int node, int milliseconds)
    {
        File.WriteAllText(Control(node) + ".new", milliseconds.ToString(CultureInfo.InvariantCulture));
        File.Move(Control(node) + ".new", Control(node), overwrite: true);
    }

    public static Fault Of(ChaosScenario scenario, int node, int milliseconds) => new(
        18,
        $"each sync of {ProcessFaults.Names(node)} takes {milliseconds} ms longer",
        () =>
        {
            SlowDiskOf(scenario).Delay(node, milliseconds);
            return Task.CompletedTask;
        },
        () =>
        {
            SlowDiskOf(scenario).Delay(node, 0);
            return Task.CompletedTask;
        })
    {
        HoldMax = TimeSpan.FromSeconds(8),
    };

    // Log-uniform from 50 ms to 10 s.
    private static int Milliseconds(Random random) => (int)(50 * Math.Pow(200, random.NextDouble()));

    private static SlowDisk SlowDiskOf(ChaosScenario scenario) =>
        scenario.SlowDisk ?? throw new FaultUnavailableException("The scenario was made without a slow disk: that needs a C compiler.");

    private string Control(int node) => Path.Combine(_directory, $"slow-disk.{node}");
}
