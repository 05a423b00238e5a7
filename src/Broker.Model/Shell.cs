using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace Broker.Model;

/// <summary>Writes the commands that messages suggest, so that users can paste them into a POSIX shell.</summary>
internal static class Shell
{
    private static readonly SearchValues<char> Plain =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./:,=@+-");

    /// <summary>
    /// A command line, or some of its options, such as <c>$"broker app rotate {user} --finish"</c>. Each word with an
    /// inserted value is quoted. Write the arguments before the options: if one starts with a dash, they move to the
    /// end, after <c>--</c>. An option whose value is null is left out.
    /// </summary>
    public static string Command(Template command)
    {
        List<string> line = [], arguments = [];
        int start = -1;
        bool hasOptions = false;
        foreach ((string? text, bool isInserted) in command.Words)
        {
            hasOptions |= !isInserted && text!.StartsWith('-');
            if (!hasOptions && start < 0 && isInserted)
                start = line.Count;

            if (!hasOptions && start >= 0)
                arguments.AddRange(text is null ? [] : [isInserted ? Quote(text) : text]);
            else if (text is null)
                line.RemoveAt(line.Count - 1);
            else if (isInserted && IsOption(Quote(text)) && line[^1].StartsWith('-'))
                line[^1] += $"={Quote(text)}";
            else
                line.Add(isInserted ? Quote(text) : text);
        }

        if (arguments.Exists(IsOption))
            line.AddRange(["--", .. arguments]);
        else
            line.InsertRange(Math.Max(start, 0), arguments);
        return string.Join(' ', line);
    }

    /// <summary>
    /// Quotes one word if it needs that. A word with invisible characters takes the form <c>$'\033'</c>, because logs
    /// and terminals would not show them as they are. Bash, zsh and POSIX.1-2024 shells read that form.
    /// </summary>
    public static string Quote(string word)
    {
        // zsh expands a leading equals sign.
        if (word is [not '=', ..] && !word.AsSpan().ContainsAnyExcept(Plain))
            return word;
        if (!word.EnumerateRunes().Any(IsInvisible))
            return $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

        var escaped = new StringBuilder("$'");
        foreach (Rune each in word.EnumerateRunes())
        {
            // Octal escapes have a fixed length, so no shell takes the next character for a digit.
            if (IsInvisible(each) || each.Value is '\'' or '\\' or '!')
                escaped.AppendJoin("", Encoding.UTF8.GetBytes($"{each}").Select(Octal));
            else
                escaped.Append(each.ToString());
        }

        return $"{escaped}'";

        static string Octal(byte code) => $@"\{code >> 6}{(code >> 3) & 7}{code & 7}";
    }

    /// <summary>Whether a host name is safe even where a command forwards it to a shell, as ssh does.</summary>
    public static bool IsPlainHost(string host) =>
        host is [not ('.' or '%' or '-'), ..] && host.All(c => char.IsAsciiLetterOrDigit(c) || "_.:%-".Contains(c));

    private static bool IsInvisible(Rune character) => Rune.GetUnicodeCategory(character) is UnicodeCategory.Control
        or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;

    /// <summary>The CLI's parser also takes <c>/h</c> and <c>/?</c> for its help option.</summary>
    private static bool IsOption(string quoted) => quoted.TrimStart('$', '\'') is ['-', ..] or "/h" or "/?'";

    /// <summary>An option that a command has once for each value.</summary>
    public sealed record Repeated(string Option, IEnumerable<string> Values);

    /// <summary>An option without a value, which is left out unless it is set.</summary>
    public sealed record Flag(string Option, bool IsSet);

    /// <summary>Splits an interpolated string into words at the spaces of its literal parts.</summary>
    [InterpolatedStringHandler]
    public readonly struct Template(int literalLength, int formattedCount)
    {
        private readonly List<(string? Text, bool IsInserted)> _words =
            new((literalLength / 4) + formattedCount) { ("", false) };

        public IEnumerable<(string? Text, bool IsInserted)> Words => _words.Where(word => word != ("", false));

        public void AppendLiteral(string text)
        {
            string[] parts = text.Split(' ');
            Extend(parts[0], isInserted: false);
            _words.AddRange(parts.Skip(1).Select(part => ((string?)part, false)));
        }

        public void AppendFormatted<T>(T value) =>
            Extend(value is null ? null : Convert.ToString(value, CultureInfo.InvariantCulture), isInserted: true);

        public void AppendFormatted(Repeated option)
        {
            foreach (string value in option.Values)
                _words.AddRange([(option.Option, false), (value, true)]);
        }

        public void AppendFormatted(Flag flag) => AppendLiteral(flag.IsSet ? flag.Option : "");

        private void Extend(string? text, bool isInserted) => _words[^1] =
            (text is null || _words[^1].Text is null ? null : _words[^1].Text + text,
                _words[^1].IsInserted || isInserted);
    }
}
