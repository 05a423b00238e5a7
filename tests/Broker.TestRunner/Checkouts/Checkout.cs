using System.ComponentModel;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;

namespace Broker.TestRunner.Checkouts;

/// <summary>The working tree, with the contents that its files had when they were first hashed.</summary>
internal sealed class Checkout
{
    /// <summary>Every build reads these.</summary>
    public static readonly string[] BuildFiles =
        ["Directory.Build.props", "Directory.Build.targets", "Directory.Packages.props", "global.json"];

    private readonly Lazy<string[]?> _files;
    private readonly Lazy<RecentChanges> _changes;
    private readonly Dictionary<string, string> _hashes = [];

    public Checkout(string root)
    {
        Root = root;
        Commit = Git("rev-parse", "--verify", "--quiet", "HEAD")?.Trim()[..8];
        _files = new(ListFiles);
        _changes = new(() => RecentChanges.In(this));
    }

    public string Root { get; }

    /// <summary>Abbreviated. Null outside a clone.</summary>
    public string? Commit { get; }

    public RecentChanges Changes => _changes.Value;

    public string PathOf(string path) => Path.Combine(Root, path);

    /// <summary>
    /// A hash of the files whose paths begin with any of the prefixes, committed or not. Unlike a commit, it survives a
    /// rebase and a shallow clone. Null if git cannot list the files: nothing then counts as unchanged.
    /// </summary>
    public string? Fingerprint(IEnumerable<string> prefixes, string salt = "")
    {
        string[] wanted = [.. prefixes];
        IEnumerable<string>? lines = _files.Value
            ?.Where(file => wanted.Any(prefix => file.StartsWith(prefix, StringComparison.Ordinal)))
            .Select(file => $"{file} {HashOf(file)}");
        return lines is null
            ? null
            : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(salt + string.Concat(lines))))[..12];
    }

    public bool HasCommit(string name) =>
        Git("rev-parse", "--verify", "--quiet", "--end-of-options", $"{name}^{{commit}}") is not null;

    /// <summary>Also true if they are the same commit. False if the clone lacks either.</summary>
    public bool IsAncestor(string ancestor, string commit) =>
        Git("merge-base", "--is-ancestor", "--end-of-options", ancestor, commit) is not null;

    /// <summary>Null if git fails, or if the root is not that of a clone.</summary>
    public string? Git(params string[] arguments)
    {
        if (!Path.Exists(PathOf(".git")))
            return null;
        try
        {
            using Process git = Process.Start(
                new ProcessStartInfo("git", ["-c", "safe.directory=*", "-C", Root, .. arguments])
                {
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                })!;
            git.BeginErrorReadLine();
            string output = git.StandardOutput.ReadToEnd();
            git.WaitForExit();
            return git.ExitCode == 0 ? output : null;
        }
        catch (Win32Exception)
        {
            return null; // git is not installed.
        }
    }

    private string HashOf(string path)
    {
        if (_hashes.TryGetValue(path, out string? known))
            return known;
        try
        {
            using FileStream file = File.OpenRead(PathOf(path));
            return _hashes[path] = Convert.ToHexStringLower(SHA256.HashData(file));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return _hashes[path] = "unreadable"; // Such as the dangling link with which an editor locks a file.
        }
    }

    private string[]? ListFiles() =>
        Git("ls-files", "-z", "--cached", "--others", "--exclude-standard")
            ?.Split('\0', StringSplitOptions.RemoveEmptyEntries)
            .Where(path => File.Exists(PathOf(path)))
            .Distinct().Order(StringComparer.Ordinal).ToArray();
}
