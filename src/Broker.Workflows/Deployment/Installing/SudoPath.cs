using System.Text.RegularExpressions;

namespace Broker.Workflows.Deployment.Installing;

/// <summary>Where <c>sudo</c> looks for programs. On RHEL and its relatives, that omits /usr/local/bin.</summary>
internal static partial class SudoPath
{
    /// <summary>Whether <c>sudo broker</c> needs a link in /usr/bin to find the installed executable.</summary>
    /// <param name="root">The prefix of the host's paths; empty except in tests.</param>
    public static bool NeedsLink(string root = "")
    {
        string included = $"{root}/etc/sudoers.d";
        string[] files = [$"{root}/etc/sudoers", .. Directory.Exists(included) ? Directory.GetFiles(included) : []];
        return !Path.Exists(root + InstallPlan.PackagedExecutable) && files.Where(File.Exists)
            .SelectMany(file => SecurePath().Matches(File.ReadAllText(file)))
            .Any(line => !line.Groups["path"].Value.Split(':').Contains("/usr/local/bin"));
    }

    [GeneratedRegex("""^[ \t]*Defaults[^#\n]*\bsecure_path[ \t]*=[ \t]*"?(?<path>[^"\s,]+)""", RegexOptions.Multiline)]
    private static partial Regex SecurePath();
}
