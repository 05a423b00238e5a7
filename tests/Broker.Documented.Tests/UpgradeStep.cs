using System.Text.RegularExpressions;

namespace Broker.Documented.Tests;

/// <summary>An edit of the frozen manual, and the passage of the changelog that asks users to make it.</summary>
internal sealed record UpgradeStep(string Passage, string File, string Find, string Replace)
{
    private const int MinPassageLength = 20;
    private const int MaxEditLength = 200;

    public static List<UpgradeStep> Parse(string text) =>
    [
        .. from paragraph in Regex.Split(Regex.Replace(text, "(?m)^#.*\n", ""), "\n\n+")
           where paragraph.Trim().Length > 0
           let step = Regex.Match(paragraph.Trim('\n'), @"\Achangelog: (.+)\nfile: (.+)\nfind: (.+)\nreplace: ?(.*)\z")
           let fields = step.Success
               ? step.Groups.Values.Select(field => field.Value.Replace(@"\n", "\n")).ToArray()
               : throw new FormatException($"A step has the lines changelog, file, find and replace:\n{paragraph}")
           select new UpgradeStep(fields[1], fields[2], fields[3], fields[4]),
    ];

    /// <summary>Edits the files, or throws if the changelog does not give this step.</summary>
    /// <param name="changes">The changelog's sections that are newer than the files.</param>
    public void Apply(Dictionary<string, string> files, string changes)
    {
        string[] paths =
        [
            .. from file in files
               where (File == "*" || file.Key.StartsWith(File, StringComparison.Ordinal)) && file.Value.Contains(Find)
               select file.Key,
        ];
        string? problem =
            Passage.Length < MinPassageLength ? $"quote at least {MinPassageLength} characters of the changelog"
            : !OneLine(changes).Contains(OneLine(Passage)) ? "the changelog has no such passage for a newer release"
            : Math.Max(Find.Length, Replace.Length) > MaxEditLength ? $"edit at most {MaxEditLength} characters"
            : paths.Length == 0 ? "no such file has the text to find"
            : null;
        if (problem is not null)
            throw new InvalidDataException($"The upgrade step \"{Passage}\" is invalid: {problem}.");

        foreach (string path in paths)
            files[path] = files[path].Replace(Find, Replace);
    }

    private static string OneLine(string text) => Regex.Replace(text, @"\s+", " ");
}
