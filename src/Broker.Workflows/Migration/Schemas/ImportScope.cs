using System.IO.Enumeration;

namespace Broker.Workflows.Migration.Schemas;

/// <summary>The subjects that an import reads, as names or as patterns with * and ?.</summary>
/// <param name="Included">Empty for all.</param>
/// <param name="SkipsConflicts">Whether the import continues without what it cannot read or copy.</param>
internal sealed record ImportScope(string[] Included, string[] Excluded, bool SkipsConflicts)
{
    public static ImportScope All { get; } = new([], [], SkipsConflicts: false);

    public bool Includes(string subject) => Included.Length == 0 || Included.Any(pattern => Matches(pattern, subject));

    /// <summary>The names that match no listed subject. A subject that has only a config is not listed.</summary>
    public IEnumerable<string> Unlisted(IReadOnlyList<string> subjects) =>
        Included.Where(pattern => !Excludes(pattern) && !subjects.Any(subject => Matches(pattern, subject)));

    public bool Excludes(string subject) => Excluded.Any(pattern => Matches(pattern, subject));

    private static bool Matches(string pattern, string subject) =>
        pattern == subject || FileSystemName.MatchesSimpleExpression(pattern, subject, ignoreCase: false);
}
