using System.IO.Compression;
using Broker.Chaos.Clusters;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;

namespace Broker.Interop.Tests.Platforms;

/// <summary>Runs the package for another platform, unpacked in a temporary folder.</summary>
internal abstract class Emulator : IAsyncDisposable
{
    /// <summary>For any step. Under qemu the JIT is some twenty times slower.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan BuildLimit = TimeSpan.FromMinutes(30);

    /// <summary>Also for the test's own files. Its name has a space, as many paths on Windows do.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("other platform-").FullName;

    public string Executable { get; private set; } = "";

    /// <summary>The command prefix that executes a program in place.</summary>
    public abstract string[] Launcher { get; }

    public static async Task<Emulator> StartAsync(string runtime)
    {
        bool isWindows = runtime == Wine.Runtime;
        Requires.Installed(isWindows ? "need_wine" : "need_arm64_emulation");
        string archive = await FindArchiveAsync(runtime);
        Emulator emulator = isWindows ? new Wine() : new Qemu();
        try
        {
            if (isWindows)
                await ZipFile.ExtractToDirectoryAsync(archive, emulator.Folder);
            else
                await ChildProcess.RunAsync("tar", ["-xzf", archive, "-C", emulator.Folder]);
            emulator.Executable =
                Path.Combine(Directory.GetDirectories(emulator.Folder).Single(), isWindows ? "broker.exe" : "broker");
            await emulator.BootAsync();
            return emulator;
        }
        catch
        {
            await emulator.DisposeAsync();
            throw;
        }
    }

    /// <summary>A path of this machine, as the emulated program names it.</summary>
    public virtual string PathOf(string path) => path;

    public Task<string> RunAsync(params string[] arguments) =>
        ChildProcess.RunAsync(Launcher[0], [.. Launcher[1..], Executable, .. arguments], "", Limit);

    public LaunchedProcess Launch(string log, params string[] arguments) =>
        new([.. Launcher, Executable, .. arguments], log);

    public virtual ValueTask DisposeAsync()
    {
        foreach (string log in Directory.GetFiles(Folder, "*.log"))
            BrokerLogsAttribute.AddFile(log);
        Directory.Delete(Folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    protected virtual Task BootAsync() => Task.CompletedTask;

    private static async Task<string> FindArchiveAsync(string runtime)
    {
        if (Environment.GetEnvironmentVariable("BROKER_DIST") is not { Length: > 0 } dist)
        {
            dist = Path.Combine(Tree.Root, ".build", "dist");
            string script = Path.Combine(Tree.Scripts, "package");
            await ChildProcess.RunAsync(script, ["--only", runtime, "--output", dist], "", BuildLimit);
        }

        string extension = runtime == Wine.Runtime ? "zip" : "tar.gz";
        return Directory.GetFiles(dist, $"broker-*-{runtime}.{extension}").MaxBy(File.GetLastWriteTimeUtc)
            ?? throw new FileNotFoundException($"{dist} has no archive for {runtime}");
    }
}
