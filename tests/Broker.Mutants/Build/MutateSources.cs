// MSBuild compiles a task from one file (Mutations.targets). Projects that need only the parser define PARSER_ONLY.
#nullable enable
#if !PARSER_ONLY
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Microsoft.Build.Framework;
using Microsoft.Build.Utilities;
#endif

namespace Broker.Mutants.Build;

#if !PARSER_ONLY
/// <summary>Copies sources, with the edits of the mutations applied.</summary>
public sealed class MutateSources : Task
{
    public string Root { get; set; } = "";

    public ITaskItem[] Sources { get; set; } = [];

    public ITaskItem[] Mutations { get; set; } = [];

    public string Into { get; set; } = "";

    [Output]
    public ITaskItem[] Mutated { get; set; } = [];

    public override bool Execute()
    {
        string root = Path.GetFullPath(Root);
        Dictionary<string, string> texts = Sources.ToDictionary(
            source => Relative(root, source.ItemSpec), source => File.ReadAllText(source.ItemSpec));
        IEnumerable<Mutation> mutations = Mutations.Select(each => Mutation.Read(each.ItemSpec));
        foreach ((Mutation mutation, string error) in Mutation.Apply(mutations, texts))
            Log.LogError(null, null, null, mutation.Path, 0, 0, 0, 0, "{0}", error);

        List<ITaskItem> outputs = [];
        foreach (KeyValuePair<string, string> source in texts)
        {
            string path = Path.GetFullPath(Path.Combine(Into, source.Key));
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            if (!File.Exists(path) || File.ReadAllText(path) != source.Value)
                File.WriteAllText(path, source.Value);
            outputs.Add(new TaskItem(path));
        }

        Mutated = outputs.ToArray();
        return !Log.HasLoggedErrors;
    }

    private static string Relative(string root, string path) =>
        Path.GetFullPath(path).Substring(root.Length).TrimStart('/', '\\').Replace('\\', '/');
}
#endif

/// <summary>
/// A .mutation file. Its header has a comment and the lines "test: NAME" or "scenario: NAME". Each edit that follows is
/// "file: PATH", then "find:" and its lines, then "replace:" and its lines.
/// </summary>
internal sealed class Mutation
{
    private readonly string[] _header;
    private readonly string[] _edits;

    public Mutation(string path, string text)
    {
        string[] parts = Split("\n" + text, "\nfile: ");
        (Path, Text, _header, _edits) = (path, text, Split(parts[0], "\n"), [.. parts.Skip(1)]);
    }

    public string Path { get; }

    public string Text { get; }

    /// <summary>The argument of <c>Mutant.Is</c> that enables it.</summary>
    public string Name => System.IO.Path.GetFileNameWithoutExtension(Path);

    /// <summary>The full names of the namespaces, classes or methods whose tests catch it.</summary>
    public string[] Tests => ValuesOf("test: ");

    /// <summary>The simulator's scenarios that catch it.</summary>
    public string[] Scenarios => ValuesOf("scenario: ");

    public static Mutation Read(string path) => new(path, File.ReadAllText(path));

    /// <summary>Edits the sources, and returns the errors. Mutations apply in the order of their paths.</summary>
    /// <param name="sources">The text of each file, by its path from the repository's root.</param>
    public static List<(Mutation Mutation, string Error)> Apply(
        IEnumerable<Mutation> mutations, Dictionary<string, string> sources)
    {
        List<(Mutation, string)> errors = [];
        foreach (Mutation mutation in mutations.OrderBy(each => each.Path, StringComparer.Ordinal))
        {
            foreach (string edit in mutation._edits.DefaultIfEmpty(""))
            {
                if (TryApply(edit, sources) is { } error)
                    errors.Add((mutation, error));
            }
        }

        return errors;
    }

    /// <summary>Whether one of <see cref="Tests"/> selects a test method, which is given by its full name.</summary>
    public static bool Selects(string test, string method) =>
        (method + ".").StartsWith(test + ".", StringComparison.Ordinal);

    private static string? TryApply(string edit, Dictionary<string, string> sources)
    {
        string[] head = Split(edit, "\nfind:\n");
        if (head.Length != 2 || Split(head[1], "\nreplace:\n") is not { Length: 2 } body)
            return "an edit needs the lines file:, find: and replace:";

        (string file, string find) = (head[0].Trim(), body[0].Trim());
        if (!sources.TryGetValue(file, out string? text))
            return $"{file} is not among the mutated sources";
        if (Split(text, find) is not { Length: 2 } around)
            return $"not exactly once in {file}: {find}";

        sources[file] = around[0] + body[1].Trim() + around[1];
        return null;
    }

    // The task is compiled for .NET Standard 2.0, which has only this overload.
    private static string[] Split(string text, string separator) => text.Split([separator], StringSplitOptions.None);

    private string[] ValuesOf(string key) =>
        [.. _header.Where(line => line.StartsWith(key, StringComparison.Ordinal))
            .Select(line => line.Substring(key.Length).Trim())];
}
