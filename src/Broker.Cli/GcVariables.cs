using System.Collections;
using System.Globalization;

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
    private const int MaxYoungMebibytes = 64;

    /// <summary><c>System.GC.Gen0MaxBudget</c> in the project file.</summary>
    private const int BuiltInYoungBytes = 2 << 20;

    private static readonly string[] YoungSizes = ["DOTNET_GCgen0size", "DOTNET_GCGen0MaxBudget"];

    // DynamicCodeSupport is off in every build, so RuntimeFeature cannot tell the builds apart.
    private static bool IsNative => AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") is null;

    /// <summary>
    /// The collector reads its settings before any managed code runs. If it has missed some, this replaces the process
    /// image, which keeps the process id. If that fails, <see cref="Warnings()"/> reports them.
    /// </summary>
    public static void Apply(string[] args)
    {
        if (!IsNative || OperatingSystem.IsWindows())
            return;

        // A correction can change the heap limit, so sizing waits for the next start.
        Dictionary<string, string> variables = Read(), changes = Corrections(variables);
        if (changes.Count == 0 && args is ["serve", ..])
            changes = Sizes(variables, Environment.ProcessorCount, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
        if (changes.Count > 0)
            ProcessImage.Replace(args, changes);
    }

    /// <summary>
    /// A collection stops all threads, and more cores fill the young generation sooner, so it gets 1 MiB per core.
    /// Empty if the built-in size will do, or if a variable already sets the size.
    /// </summary>
    internal static Dictionary<string, string> Sizes(Dictionary<string, string> variables, int cores, long heapBytes)
    {
        long bytes = Math.Min(Math.Min(cores, MaxYoungMebibytes), (heapBytes / 64) >> 20) << 20;
        return bytes <= BuiltInYoungBytes || YoungSizes.Any(variables.ContainsKey)
            ? []
            : YoungSizes.ToDictionary(name => name, _ => bytes.ToString("X", CultureInfo.InvariantCulture));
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
}
