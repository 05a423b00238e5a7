using System.IO.Enumeration;
using Broker.Cli.Input;

namespace Broker.Cli.Commands.Subjects;

/// <summary>The subjects that an import reads, as names or as patterns with * and ?.</summary>
/// <param name="Included">Empty for all.</param>
/// <param name="SkipsConflicts">Whether the import continues without what it cannot read or copy.</param>
internal sealed record ImportScope(string[] Included, string[] Excluded, bool SkipsConflicts)
{
    public static ImportScope All { get; } = new([], [], SkipsConflicts: false);

    /// <exception cref="UsageException">A pattern matches nothing.</exception>
    public IEnumerable<string> Select(IReadOnlyList<string> subjects) =>
        Array.Find(Included, pattern => !subjects.Any(subject => Matches(pattern, subject))) is { } unused
            ? throw new UsageException($"--subject {unused}: the source has no such subject")
            : subjects.Where(subject => Included.Length == 0 || Included.Any(pattern => Matches(pattern, subject)));

    public bool Excludes(string subject) => Excluded.Any(pattern => Matches(pattern, subject));

    private static bool Matches(string pattern, string subject) =>
        pattern == subject || FileSystemName.MatchesSimpleExpression(pattern, subject, ignoreCase: false);
}
