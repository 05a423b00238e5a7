using Spectre.Console;

namespace Broker.Cli.Output;

/// <summary>A plain table: columns in line on a terminal and in a file alike, nothing cut off.</summary>
internal sealed class TextTable(string[] columns, IEnumerable<string[]> rows) : Block(() => Print(columns, rows))
{
    private const int FileWidth = 500;

    public static void Print(string[] columns, IEnumerable<string[]> rows)
    {
        Table table = new Table().Border(TableBorder.None);
        foreach (string column in columns)
        {
            table.AddColumn(new TableColumn(Escape(column)).NoWrap().PadLeft(0).PadRight(2));
        }

        foreach (string[] row in rows)
        {
            table.AddRow([.. row.Select(Escape)]);
        }

        IAnsiConsole console = AnsiConsole.Create(new AnsiConsoleSettings());
        if (Console.IsOutputRedirected)
        {
            console.Profile.Width = FileWidth;
        }

        console.Write(table);
    }

    private static string Escape(string text) => Markup.Escape(PlainText.Line(text));
}
