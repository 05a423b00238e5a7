using System.Runtime.InteropServices;

namespace Broker.Cli;

/// <summary>Restarts the native executable in place on Unix, which keeps its process id.</summary>
internal static class ProcessImage
{
    private const string CommandLine = "/proc/self/cmdline";
    private const int ExecutedFileName = 31; // AT_EXECFN

    /// <summary>Returns only if the restart is not possible.</summary>
    public static void Replace(string[] args, Dictionary<string, string> variables)
    {
        if (Environment.ProcessPath is not { } resolved)
            return;

        nint path = Utf8(resolved);
        string[] arguments = [resolved, .. args];
        if (OperatingSystem.IsLinux() && File.Exists(CommandLine))
        {
            // Scripts find a broker by its name and command line, so both stay as they were typed.
            arguments = File.ReadAllText(CommandLine).Split('\0')[..^1];
            path = GetAuxiliaryValue(ExecutedFileName);
        }

        // Additional arguments belong to a loader or an emulator, which the restart would bypass.
        if (arguments.Length == args.Length + 1
            && variables.All(each => SetVariable(Utf8(each.Key), Utf8(each.Value), 1) == 0))
        {
            _ = Execute(path, [.. arguments.Select(Utf8), 0]);
        }
    }

    private static nint Utf8(string text) => Marshal.StringToCoTaskMemUTF8(text);

    [DllImport("libc", EntryPoint = "getauxval")]
    private static extern nint GetAuxiliaryValue(nint type);

    [DllImport("libc", EntryPoint = "setenv")]
    private static extern int SetVariable(nint name, nint value, int overwrite);

    [DllImport("libc", EntryPoint = "execv")]
    private static extern int Execute(nint path, nint[] arguments);
}
