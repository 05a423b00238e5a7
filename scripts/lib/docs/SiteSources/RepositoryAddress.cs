using System.Text.RegularExpressions;

namespace SiteSources;

internal static class RepositoryAddress
{
    /// <summary>
    /// The web address below which a git remote shows the files of a commit, without the remote's credentials. Null
    /// unless the host is one whose addresses are known.
    /// </summary>
    public static string? OfFiles(string remote, string commit)
    {
        Match match = Regex.Match(
            remote, @"^(\w+://)?([^/]*@)?(?<host>git(hub|lab)\.com)(/|(?(1):\d+/|:/?))(?<path>[\w./-]+?)(\.git)?/?$");
        string host = match.Groups["host"].Value;
        return match.Success && commit != ""
            ? $"https://{host}/{match.Groups["path"]}/{(host == "gitlab.com" ? "-/" : "")}blob/{commit}"
            : null;
    }
}
