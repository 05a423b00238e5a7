using System.Diagnostics;

namespace Broker.Chaos.Clusters;

/// <summary>A program of the machine's that is run to its end: ip, nft, mount, …</summary>
internal static class Tool
{
    private const UnixFileMode Executable =
        UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <summary>The search path, including the directories that it usually lacks for users other than root.</summary>
    public static string SystemPath => $"{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin:/sbin";

    /// <summary>Whether the name is the path of an executable file, or a program on the search path.</summary>
    public static bool Exists(string program, string? path = null)
    {
        string[] folders = program.Contains('/', StringComparison.Ordinal)
            ? [""]
            : (path ?? Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        return folders.Select(folder => Path.Combine(folder, program)).Any(file =>
            File.Exists(file) && (OperatingSystem.IsWindows() || (File.GetUnixFileMode(file) & Executable) != 0));
    }

    /// <summary>What it printed.</summary>
    /// <exception cref="ClusterException">It is not there, or ended with something else than 0.</exception>
    public static async Task<string> RunAsync(string program, string[] arguments, string input = "")
    {
        (int code, string output) = await TryAsync(program, arguments, input);
        return code == 0
            ? output
            : throw new ClusterException(
                $"{program} {string.Join(' ', arguments)} exited with code {code}: {output.Trim()}");
    }

    /// <returns>Its exit code, and what it printed to both outputs.</returns>
    public static async Task<(int Code, string Output)> TryAsync(
        string program, IEnumerable<string> arguments, string input = "")
    {
        ProcessStartInfo start = new(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            using Process process = Process.Start(start)!;
            Task<string> output = process.StandardOutput.ReadToEndAsync();
            Task<string> errors = process.StandardError.ReadToEndAsync();
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
            await process.WaitForExitAsync();
            return (process.ExitCode, await output + await errors);
        }
        catch (System.ComponentModel.Win32Exception missing)
        {
            throw new ClusterException($"{program} can't be run: {missing.Message}; install it", missing);
        }
    }
}
