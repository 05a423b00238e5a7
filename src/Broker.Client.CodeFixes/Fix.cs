using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;

namespace Broker.Client.CodeFixes;

/// <summary>Changes to one file. They are made to its text, which keeps its comments and layout.</summary>
internal sealed class Fix(string title, params TextChange[] changes)
{
    public string Title => title;

    public IEnumerable<TextChange> Changes => changes;

    public static TextChange Insert(int position, string text) => new(new(position, 0), text);

    /// <summary>Adds a statement after another one, and braces around both if that is the body of a loop.</summary>
    public static TextChange After(SyntaxNode statement, string added)
    {
        string line = NewLineAt(statement);
        if (statement.Parent is not (BlockSyntax or GlobalStatementSyntax or SwitchSectionSyntax))
        {
            string outer = NewLineAt(statement.Parent!), inner = line == outer ? $"{outer}    " : line;
            int start = statement.GetFirstToken().GetPreviousToken().Span.End;
            string body = statement.SyntaxTree.GetText().ToString(TextSpan.FromBounds(start, EndOf(statement))).Trim();
            return new(TextSpan.FromBounds(start, EndOf(statement)), $"{outer}{{{inner}{body}{inner}{added}{outer}}}");
        }

        return Insert(EndOf(statement), line + added);
    }

    // Includes a trailing comment.
    private static int EndOf(SyntaxNode node) => node.FullSpan.Start + node.ToFullString().TrimEnd().Length;

    private static string NewLineAt(SyntaxNode node)
    {
        TextLineCollection lines = node.SyntaxTree.GetText().Lines;
        return (lines[0].EndIncludingLineBreak - lines[0].End == 2 ? "\r\n" : "\n")
            + string.Concat(lines.GetLineFromPosition(node.SpanStart).ToString().TakeWhile(char.IsWhiteSpace));
    }
}
