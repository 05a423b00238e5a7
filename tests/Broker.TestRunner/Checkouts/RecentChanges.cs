namespace Broker.TestRunner.Checkouts;

/// <summary>The files that the working tree and its last commits have changed.</summary>
/// <param name="changes">The paths of each change, newest first. Null if git cannot list them.</param>
internal sealed class RecentChanges(IReadOnlyList<string[]>? changes)
{
    /// <summary>How many commits are recent. A merge counts as one, with everything that it brought in.</summary>
    public const int Commits = 100;

    /// <summary>
    /// Git shows the oldest commit of a shallow clone as adding every file, so a history that is too short makes every
    /// file recent.
    /// </summary>
    public static RecentChanges In(Checkout checkout)
    {
        string? status =
            checkout.Git("--no-optional-locks", "status", "--porcelain", "-z", "--no-renames", "--untracked-files=all");
        string? log = checkout.Git(
            "log", $"--max-count={Commits}", "--first-parent", "-m", "--root", "--no-renames", "--no-show-signature",
            "--name-only", "-z", "--format=%x01");
        if (status is null || log is null)
            return new(null);
        string[] uncommitted = [.. Lines(status).Select(line => line[Math.Min(line.Length, "XY ".Length)..])];
        return new([uncommitted, .. log.Split('\x01').Skip(1).Select(Lines)]);

        static string[] Lines(string text) => text.Split(['\0', '\n'], StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>
    /// When a path that begins with any of the prefixes last changed: 0 if the change is uncommitted or git cannot list
    /// the changes, 1 for the last commit, and so on. Null if that was not recently.
    /// </summary>
    public int? AgeOf(string[] prefixes)
    {
        if (changes is null)
            return 0;
        for (int age = 0; age < changes.Count; age++)
        {
            if (changes[age].Any(path => prefixes.Any(prefix => path.StartsWith(prefix, StringComparison.Ordinal))))
                return age;
        }

        return null;
    }
}
