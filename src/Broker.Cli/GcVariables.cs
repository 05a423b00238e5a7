using System.Collections;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Broker.Cli;

/// <summary>
/// The garbage collector's environment variables. The native runtime silently ignores a value that is not bare
/// hexadecimal, although .NET documents the <c>0x</c> prefix, and it ignores the older <c>COMPlus_</c> names.
/// </summary>
internal static class GcVariables
{
    private const string Prefix = "DOTNET_GC";
    private const string LegacyPrefix = "COMPlus_GC";
    private const string HeapLimit = "DOTNET_GCHeapHardLimit";

    // DynamicCodeSupport is off in every build, so RuntimeFeature cannot tell the builds apart.
    private static bool IsNative => AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") is null;

    /// <summary>
    /// The collector reads its settings before any managed code runs. If it has missed some, this replaces the process
    /// image, which keeps the process id. If that fails, <see cref="Warnings()"/> reports them.
    /// </summary>
    public static void Apply(string[] args)
    {
        if (!IsNative || OperatingSystem.IsWindows() || Environment.ProcessPath is not { } path)
            return;

        Dictionary<string, string> corrections = Corrections(Read());
        if (corrections.Count > 0 && corrections.All(each => SetVariable(Utf8(each.Key), Utf8(each.Value), 1) == 0))
            _ = Execute(Utf8(path), [Utf8(path), .. args.Select(Utf8), 0]);

        static nint Utf8(string text) => Marshal.StringToCoTaskMemUTF8(text);
    }

    public static IEnumerable<string> Warnings() =>
        Warnings(Read(), IsNative, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>The variables to set so that the native runtime understands them. Empty once they are set.</summary>
    internal static Dictionary<string, string> Corrections(Dictionary<string, string> variables)
    {
        Dictionary<string, string> corrections = [];
        foreach ((string given, string value) in variables)
        {
            string name = given.Replace(LegacyPrefix, Prefix, StringComparison.Ordinal);
            if (name.StartsWith(Prefix, StringComparison.Ordinal) && Parse(value) is { } number
                && (name == given ? !value.All(char.IsAsciiHexDigit) : !variables.ContainsKey(name)))
            {
                corrections[name] = number.ToString("X", CultureInfo.InvariantCulture);
            }
        }

        return corrections;
    }

    internal static IEnumerable<string> Warnings(Dictionary<string, string> variables, bool isNative, long heapBytes)
    {
        string effective = $"The heap limit is {heapBytes >> 20} MiB.";
        foreach ((string name, string value) in isNative ? Corrections(variables) : [])
            yield return $"{name} is ignored as it is written: set {name}={value}. {effective}";

        foreach ((string name, string value) in variables)
        {
            if (name.StartsWith(HeapLimit, StringComparison.Ordinal) && value.Length > 0 && Parse(value) is null)
            {
                yield return $"{name}={value} is not a hexadecimal number: write 0x18000000 for 384 MiB, or 0x32 for "
                    + $"50 percent. {effective}";
            }
        }
    }

    private static ulong? Parse(string value)
    {
        ReadOnlySpan<char> digits = value.AsSpan().Trim();
        if (digits.StartsWith("0x", StringComparison.OrdinalIgnoreCase))
            digits = digits[2..];
        return ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, null, out ulong number) ? number : null;
    }

    private static Dictionary<string, string> Read() => Environment.GetEnvironmentVariables()
        .Cast<DictionaryEntry>().ToDictionary(each => (string)each.Key, each => (string?)each.Value ?? "");

    [DllImport("libc", EntryPoint = "setenv")]
    private static extern int SetVariable(nint name, nint value, int overwrite);

    [DllImport("libc", EntryPoint = "execv")]
    private static extern int Execute(nint path, nint[] arguments);
}
