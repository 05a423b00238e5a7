using System.Globalization;
using System.Reflection;
using Broker.Mutants.Build;
using FsCheck.Xunit;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

namespace Broker.Mutants;

/// <summary>
/// Runs the tests of other suites that are compiled into this one: facts, theories, and properties whose only parameter
/// is a seed. Their classes cannot use fixtures.
/// </summary>
internal static class LinkedTests
{
    private const int PropertySeeds = 1000;

    // A test is internal if a parameter's type is.
    private const BindingFlags AnyMethod =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    private static readonly MethodInfo[] All =
    [
        .. Assembly.GetExecutingAssembly().GetTypes().SelectMany(type => type.GetMethods(AnyMethod))
            .Where(method => method.IsDefined(typeof(FactAttribute)))
            .OrderBy(method => method.IsDefined(typeof(PropertyAttribute))),
    ];

    /// <param name="test">The full name of a namespace, class or method.</param>
    public static IEnumerable<Trial> TrialsOf(string test) =>
        from method in All
        let name = $"{method.DeclaringType!.FullName}.{method.Name}"
        where Mutation.Selects(test, name)
        from arguments in ArgumentsOf(method)
        select new Trial($"{name}({string.Join(", ", arguments)})", () => Run(method, arguments));

    private static IEnumerable<object?[]> ArgumentsOf(MethodInfo method)
    {
        ParameterInfo[] parameters = method.GetParameters();
        if (parameters is [])
            return [[]];
        if (parameters is [{ Name: "seed" }] && method.IsDefined(typeof(PropertyAttribute)))
            return Enumerable.Range(1, PropertySeeds).Select(seed => new object?[] { seed });

        return method.GetCustomAttributes<DataAttribute>().SelectMany(data => RowsOf(data, method))
            .Select(row => row.GetData().Zip(parameters, ToParameterType).ToArray());
    }

    private static IReadOnlyCollection<ITheoryDataRow> RowsOf(DataAttribute data, MethodInfo method)
    {
        if (data is ITypeAwareDataAttribute member)
            member.MemberType ??= method.DeclaringType;
        return data.GetData(method, new DisposalTracker()).AsTask().GetAwaiter().GetResult();
    }

    // An attribute's int may stand for a shorter integer.
    private static object? ToParameterType(object? argument, ParameterInfo parameter) =>
        parameter.ParameterType.IsPrimitive
            ? Convert.ChangeType(argument, parameter.ParameterType, CultureInfo.InvariantCulture)
            : argument;

    private static string? Run(MethodInfo method, object?[] arguments)
    {
        try
        {
            object? instance = Activator.CreateInstance(method.DeclaringType!);
            using var cleanup = instance as IDisposable;
            if (method.Invoke(instance, arguments) is Task task)
            {
                if (!HangDetector.Completes(task))
                    return "the test does not end";
                task.GetAwaiter().GetResult();
            }

            return null;
        }
        catch (Exception failure)
        {
            return failure.GetBaseException().Message;
        }
    }
}
