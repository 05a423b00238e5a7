using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.Loader;
using Compactor;
using Mono.Cecil;
using Xunit;

namespace Broker.Samples.Tests;

/// <summary>Code gives the same results before and after scripts/package rewrites it for the native compiler.</summary>
public sealed class CompactorTests(CompactorTests.RewrittenAssembly rewritten)
    : IClassFixture<CompactorTests.RewrittenAssembly>
{
    [Fact]
    public void Queries_give_the_results_of_the_framework()
    {
        var random = new Random(1);
        for (int size = 0; size < 70; size++)
        {
            int[] numbers = [.. Enumerable.Range(0, size).Select(_ => random.Next(40))];
            IEnumerable<int>[] sources = [numbers, numbers.ToList(), numbers.ToHashSet(), new Queue<int>(numbers)];
            foreach (IEnumerable<int> source in sources)
                Assert.Equal(Examples.Query(source), rewritten.Call<string[]>(nameof(Examples.Query), source));
        }
    }

    [Fact]
    public void Queries_are_deferred_and_check_their_arguments_at_once() =>
        Assert.Equal(Examples.Observe(), rewritten.Call<List<string>>(nameof(Examples.Observe)));

    [Fact]
    public async Task Async_methods_keep_their_results_and_stack_traces() => Assert.Equal(
        await Examples.AwaitAsync(), await rewritten.Call<Task<List<string>>>(nameof(Examples.AwaitAsync)));

    [Fact]
    public void The_examples_call_every_operator_and_share_the_task_builder()
    {
        using ModuleDefinition module = ModuleDefinition.ReadModule(rewritten.Path);
        GenericInstanceMethod[] calls =
        [
            .. module.GetTypes().Where(IsExample).SelectMany(type => type.Methods).Where(method => method.HasBody)
                .SelectMany(method => method.Body.Instructions).Select(each => each.Operand)
                .OfType<GenericInstanceMethod>(),
        ];
        Assert.Equal(
            typeof(CompactLinq).GetMethods(BindingFlags.Public | BindingFlags.Static).Length,
            calls.Where(call => call.DeclaringType.Name == nameof(CompactLinq))
                .DistinctBy(call => call.ElementMethod.FullName).Count());
#if !DEBUG // There, state machines are classes already.
        Assert.Equal(
            ["IAsyncStateMachine"],
            calls.Where(call => call.Name is "Start" or "AwaitUnsafeOnCompleted")
                .Select(call => call.GenericArguments[^1].Name).Distinct());
#endif
    }

    private static bool IsExample(TypeDefinition type) =>
        type.FullName.Contains(nameof(Examples), StringComparison.Ordinal);

    public sealed class RewrittenAssembly : IDisposable
    {
        private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("broker-compactor-");
        private readonly Type _examples;

        public RewrittenAssembly()
        {
            using var resolver = new DefaultAssemblyResolver();
            resolver.AddSearchDirectory(AppContext.BaseDirectory);
            Compactor.Command.Rewrite(
                typeof(Examples).Assembly.Location, Path, resolver, method => IsExample(method.DeclaringType));
            using FileStream file = File.OpenRead(Path);
            _examples = new AssemblyLoadContext(null).LoadFromStream(file).GetType(typeof(Examples).FullName!)!;
        }

        public string Path => $"{_folder}/rewritten.dll";

        public T Call<T>(string name, params object[] arguments) =>
            (T)_examples.GetMethod(name)!.Invoke(null, arguments)!;

        public void Dispose() => _folder.Delete(recursive: true);
    }

    private static class Examples
    {
        public static string[] Query(IEnumerable<int> source) =>
        [
            Show(source.Select(n => (n, $"{n}"))),
            Show(source.Select(n => n + 1).ToArray()),
            Show(source.ToArray()),
            Show(source.Where(n => n % 3 > 0).ToArray()),
            Show(source.ToImmutableArray().Select(n => -n)),
            Show(source.ToImmutableArray().Where(n => n > 9)),
            Show(source.SelectMany(n => Enumerable.Repeat(n, n % 3))),
            Show(source.GroupBy(n => n % 5).Select(group => (group.Key, Show(group)))),
            Show(source.GroupBy(n => n < 9 ? null : $"{n % 3}", n => -n).Select(group => (group.Key, Show(group)))),
            Show(source.OrderBy(n => n % 7)),
            Show(source.OrderBy(n => n < 9 ? null : $"{n % 12}", StringComparer.Ordinal)),
            Show(source.OrderByDescending(n => n % 2).ThenBy(n => n % 3).ThenByDescending(n => n % 5)),
            Show(source.OrderByDescending(n => n % 7).ThenBy(n => n, Comparer<int>.Create((_, _) => 0)).Skip(2)),
            .. Enumerable.Range(-1, 12).Select(count => Show(source.OrderByDescending(n => n % 7).Take(count))),
            Show(source.Take(5)),
        ];

        public static List<string> Observe()
        {
            List<string> seen = [];
            List<int> numbers = [3, 1];
            Func<IEnumerable<int>, object>[] operators =
            [
                source => source.Select(Note), source => source.Where(n => Note(n) > 1),
                source => source.SelectMany(n => new[] { Note(n) }), source => source.GroupBy(Note).Select(g => g.Key),
                source => source.OrderBy(Note), source => source.OrderBy(Note).Take(1), source => source.ToArray(),
            ];
            foreach (Func<IEnumerable<int>, object> apply in operators)
            {
                seen.Add(Record.Exception(() => apply(null!))!.Message);
                var query = (IEnumerable<int>)apply(numbers);
                numbers.Add(numbers.Count);
                seen.Add("created");
                seen.Add(Show(query));
                seen.Add(Show(query));
            }

            return seen;

            int Note(int number)
            {
                seen.Add($"{number}");
                return number;
            }
        }

        public static async Task<List<string>> AwaitAsync()
        {
            var context = new AsyncLocal<int> { Value = 1 };
            List<string> seen = [$"{await EchoAsync(1, 0)} {await EchoAsync("a", 3)} {await EchoAsync((2, "b"), 1)}"];
            foreach (bool suspends in new[] { false, true })
            {
                try
                {
                    await FailAsync(context, suspends);
                }
                catch (InvalidOperationException failure)
                {
                    bool isNamed = failure.StackTrace!.Contains("Examples.FailAsync(", StringComparison.Ordinal);
                    seen.Add($"{failure.Message} {context.Value} {isNamed}");
                }
            }

            return seen;
        }

        private static async Task<T> EchoAsync<T>(T value, int suspensions)
        {
            for (int i = 0; i < suspensions; i++)
                await Task.Yield();
            return value;
        }

        private static async Task FailAsync(AsyncLocal<int> context, bool suspends)
        {
            context.Value++;
            if (suspends)
                await Task.Yield();
            throw new InvalidOperationException($"{context.Value}");
        }

        private static string Show<T>(IEnumerable<T> items) => string.Join(' ', items);
    }
}
