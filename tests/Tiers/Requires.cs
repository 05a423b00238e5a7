using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Xunit;

namespace Tiers;

/// <summary>
/// Skips the running test if this machine lacks something that it needs; scripts/test lists the reasons at its end.
/// In CI the test fails instead. A fixture cannot skip: it must leave the check to its tests.
/// </summary>
internal static class Requires
{
    /// <summary>The exit code of scripts/lib/install.sh for something that cannot be installed.</summary>
    private const int Unavailable = 77;

    private static readonly ConcurrentDictionary<string, Lazy<(int Code, string Errors)>> Results = new();

    /// <param name="isMet">Whether the machine has it.</param>
    /// <param name="need">Completes "needs ...", with the remedy if that is not obvious.</param>
    public static void That([DoesNotReturnIf(false)] bool isMet, string need)
    {
        if (isMet)
            return;
        if (Environment.GetEnvironmentVariable("CI") is { Length: > 0 })
            Assert.Fail($"needs {need}; no test may be skipped for that in CI");
        Assert.Skip($"needs {need}");
    }

    public static void Linux() => That(OperatingSystem.IsLinux(), "Linux");

    public static void Programs(params string[] names)
    {
        foreach (string name in names)
            That(Find(name) is not null, $"{name} on the PATH");
    }

    /// <summary>The path of a program on the PATH or among the administrator's programs, or null.</summary>
    public static string? Find(string name) => $"{Environment.GetEnvironmentVariable("PATH")}"
        .Split(Path.PathSeparator).Concat(["/usr/sbin", "/sbin"])
        .Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists);

    /// <summary>The full path of a file or folder that scripts/test installs into the checkout, or null.</summary>
    public static string? InRepository(string path) =>
        Path.Combine(Root(), path) is var full && Path.Exists(full) ? full : null;

    public static void Namespaces() => Success(
        "root or unprivileged user namespaces", "unshare", "--map-root-user", "--mount", "--net", "true");

    public static void LoopDevices()
    {
        const string Need = "root, to mount loop devices";
        That(Environment.IsPrivilegedProcess, Need);
        Success(Need, "losetup", "--find");
    }

    /// <summary>Needs a command to exit with 0. It runs once per process.</summary>
    public static void Success(string need, string program, params string[] arguments) =>
        That(Succeeds(program, arguments), need);

    public static bool Succeeds(string program, params string[] arguments) =>
        Find(program) is { } path && RunOnce(path, arguments).Code == 0;

    /// <summary>Calls a function of scripts/lib/install.sh, once per process.</summary>
    public static void Installed(string function)
    {
        const string Script = """
            set -euo pipefail; . "$1/scripts/lib/build.sh"; . "$ROOT/scripts/lib/install.sh"
            mkdir -p "$STATE"; (flock 9; "$2" 9>&-) 9>"$STATE/install.lock"
            """;
        Linux();
        (int code, string errors) = RunOnce("bash", ["-c", Script, function, Root(), function]);
        That(code != Unavailable, errors.Split(": needs ")[^1].Trim());
        Assert.True(code == 0, errors);
    }

    private static string Root()
    {
        var root = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(root.FullName, "Broker.sln")))
            root = root.Parent!;
        return root.FullName;
    }

    private static (int Code, string Errors) RunOnce(string program, string[] arguments) =>
        Results.GetOrAdd(string.Join(' ', [program, .. arguments]), _ => new(() => Run(program, arguments))).Value;

    private static (int Code, string Errors) Run(string program, string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        process.StandardInput.Close();
        process.BeginOutputReadLine();
        string errors = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, errors);
    }
}
