using System.Reflection;
using System.Text.RegularExpressions;
using Broker.Cli.Tests.Contracts;
using Broker.Interop.Tests.Manual;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Broker.Documented.Tests;

/// <summary>
/// A sample, a template or some snippets of the frozen manual, with what <c>Frozen/contexts.txt</c> adds to them.
/// </summary>
/// <param name="Name">The beginning of its snippets' ids or of its files' paths.</param>
/// <param name="Context">Source code, or a comment that says why the program is not compiled.</param>
internal sealed record FrozenProgram(string Name, string Context)
{
    private const string Templates = "src/Broker.Templates/content/";

    private const string ImplicitUsings = """
        global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq;
        global using System.Net.Http; global using System.Threading; global using System.Threading.Tasks;
        """;

    private const string SnippetContext = """
        global using Broker.Client; global using Broker.Client.Queues; global using Broker.Model;
        partial class Page { static CancellationToken token; static BrokerClient client; static string[] args; }
        """;

    public static readonly MetadataReference[] References =
    [
        .. from path in $"{AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")}".Split(Path.PathSeparator)
           where Path.GetFileName(path) is not ("broker.dll" or "Broker.Documented.Tests.dll")
           select MetadataReference.CreateFromFile(path),
    ];

    public static FrozenProgram[] All { get; } =
    [
        .. from section in Checkout.Read($"{FrozenManual.Folder}/contexts.txt").Split("\n== ").Skip(1)
           let parts = section.Split('\n', 2)
           from name in parts[0].Split(" | ")
           select new FrozenProgram(name, parts.ElementAtOrDefault(1) ?? ""),
    ];

    public bool IsCompiled => !Context.StartsWith("// Not compiled:", StringComparison.Ordinal);

    /// <summary>The program with the longest name that the id or path begins with.</summary>
    public static FrozenProgram? Of(string source) =>
        All.Where(each => source.StartsWith(each.Name, StringComparison.Ordinal)).MaxBy(each => each.Name.Length);

    /// <summary>The entry point of snippets runs the first one.</summary>
    /// <param name="bootstrap">Replaces the default address.</param>
    public Compilation Compile(string bootstrap = "localhost:9092")
    {
        CodeBlock[] snippets = [.. FrozenManual.Blocks.Where(each => each.Language == "csharp" && Of(each.Id) == this)];
        IEnumerable<(string Path, string Text)> sources = snippets.Length > 0
            ? snippets.Select((snippet, index) => (snippet.Id, Wrap(snippet.Text, index))).Append(("", SnippetContext))
            : from file in FrozenManual.Files
              where file.Key.EndsWith(".cs", StringComparison.Ordinal) && Has(file.Key)
              select (file.Key, file.Value);
        SyntaxTree[] trees =
        [
            .. from source in sources.Append((Path: "", Text: ImplicitUsings)).Append((Path: "context", Text: Context))
               select CSharpSyntaxTree.ParseText(source.Text.Replace("localhost:9092", bootstrap), path: source.Path),
        ];
        CSharpCompilationOptions options = new(
            OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable);
        CSharpGeneratorDriver.Create(CreateJsonGenerator()).RunGeneratorsAndUpdateCompilation(
            CSharpCompilation.Create("Frozen", trees, References, options), out Compilation compilation, out _);
        return compilation;
    }

    /// <summary>Declarations become members of the class Page, and statements become one of its methods.</summary>
    private static string Wrap(string snippet, int index)
    {
        string usings = Regex.Match(snippet, @"\A(using [\w.]+;\n)*").Value;
        string code = snippet[usings.Length..];
        bool declares = Regex.IsMatch(code, @"\A(public|internal|protected) ");
        string method = $"static async Task {(index == 0 ? "Main" : $"Snippet{index}")}()";
        return $"{usings}partial class Page {{ {method} {(declares ? $"{{ }} {code}" : $"{{ {code} }}")} }}";
    }

    private static IIncrementalGenerator CreateJsonGenerator() => (IIncrementalGenerator)Assembly
        .LoadFrom(Path.Combine(AppContext.BaseDirectory, "System.Text.Json.SourceGeneration.dll"))
        .CreateInstance("System.Text.Json.SourceGeneration.JsonSourceGenerator")!;

    // Both templates include the files in "both".
    private bool Has(string path) => Of(path) == this
        || (Name.StartsWith(Templates, StringComparison.Ordinal) && Name.EndsWith('/')
            && path.StartsWith($"{Templates}both/", StringComparison.Ordinal));
}
