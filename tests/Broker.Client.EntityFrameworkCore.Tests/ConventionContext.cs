using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata.Conventions;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;
using Npgsql.EntityFrameworkCore.PostgreSQL;

namespace Broker.Client.EntityFrameworkCore.Tests;

/// <summary>Ways in which an application configures its whole model.</summary>
public enum Convention
{
    None,
    HiLoFirst,
    HiLoLast,
    KeySequences,
    SerialColumns,
    IdentityAlways,
    LazyLoadingProxies,
    ChangeTrackingProxies,
    NotifyingEntities,
    TenantFilter,
    ShortColumns,
    GuidsAsText,
    UpperCaseNames,
    DefaultSchema,
    NoKeyDiscovery,
    NoTracking,
    FixedLengthText,
    ColumnTypes,
    NumberPrecision,
    NumbersAsText,
    UpperCaseText,
    EncodedData,
    RenamedTables,
    ConcurrencyTokens,
    RetryingStrategy,
    ApplicationKeys,
    UpperCaseTextLast,
}

/// <summary>A context with only the broker's tables, so that no entity of the test has to suit a convention.</summary>
internal sealed class ConventionContext(Convention convention, Action<DbContextOptionsBuilder> connect) : DbContext
{
    private static readonly Expression<Func<object, bool>> OfOtherTenant = row => EF.Property<int>(row, "Tenant") == 7;

    public Convention Convention => convention;

    protected override void OnConfiguring(DbContextOptionsBuilder options)
    {
        connect(options.ReplaceService<IModelCacheKeyFactory, ModelKeys>());
        if (convention == Convention.LazyLoadingProxies)
            options.UseLazyLoadingProxies();
        if (convention == Convention.ChangeTrackingProxies)
            options.UseChangeTrackingProxies();
        if (convention == Convention.NoTracking)
            options.UseQueryTrackingBehavior(QueryTrackingBehavior.NoTracking);
        if (convention == Convention.RetryingStrategy)
            options.ReplaceService<IExecutionStrategyFactory, RetryingStrategies>();
    }

    protected override void ConfigureConventions(ModelConfigurationBuilder conventions)
    {
        if (convention == Convention.ShortColumns)
        {
            conventions.Properties<string>().HaveMaxLength(3);
            conventions.Properties<byte[]>().HaveMaxLength(3);
        }

        if (convention == Convention.GuidsAsText)
            conventions.Properties<Guid>().HaveConversion<string>();
        if (convention == Convention.FixedLengthText)
            conventions.Properties<string>().AreFixedLength().AreUnicode(false);
        if (convention == Convention.ColumnTypes)
        {
            conventions.Properties<string>().HaveColumnType("varchar(3)");
            conventions.Properties<long>().HaveColumnType("numeric(9)");
        }

        if (convention == Convention.NumberPrecision)
            conventions.Properties<long>().HaveConversion<decimal>().HavePrecision(9, 2);
        if (convention == Convention.NumbersAsText)
        {
            conventions.Properties<long>().HaveConversion<string>();
            conventions.Properties<int>().HaveConversion<string>();
        }

        if (convention == Convention.UpperCaseText)
            conventions.Properties<string>().HaveConversion<UpperCase>();
        if (convention == Convention.EncodedData)
        {
            conventions.Properties<string>().HaveConversion<StringToBytes>();
            conventions.Properties<byte[]>().HaveConversion<BytesToStringConverter>();
        }

        if (convention == Convention.NoKeyDiscovery)
            conventions.Conventions.Remove(typeof(KeyDiscoveryConvention));
    }

    protected override void OnModelCreating(ModelBuilder model)
    {
        _ = convention switch
        {
            Convention.HiLoFirst => model.UseHiLo(),
            Convention.KeySequences => model.UseKeySequences(),
            Convention.SerialColumns => model.UseSerialColumns(),
            Convention.IdentityAlways => model.UseIdentityAlwaysColumns(),
            Convention.DefaultSchema => model.HasDefaultSchema("shop"),
            Convention.NotifyingEntities =>
                model.HasChangeTrackingStrategy(ChangeTrackingStrategy.ChangingAndChangedNotifications),
            _ => model,
        };
        model.AddOutbox().AddInbox();
        if (convention == Convention.HiLoLast)
            model.UseHiLo();
        foreach (var entity in model.Model.GetEntityTypes())
        {
            if (convention == Convention.TenantFilter)
            {
                model.Entity(entity.ClrType).Property<int>("Tenant");
                ParameterExpression row = Expression.Parameter(entity.ClrType);
                entity.SetQueryFilter(Expression.Lambda(Expression.Invoke(OfOtherTenant, row), row));
            }

            if (convention == Convention.RenamedTables)
                entity.SetTableName($"app_{entity.GetTableName()}");
            foreach (var property in entity.GetProperties())
            {
                if (convention == Convention.ConcurrencyTokens)
                    property.IsConcurrencyToken = true;
                if (convention == Convention.UpperCaseTextLast && property.ClrType == typeof(string))
                    property.SetValueConverter(new UpperCase());
                if (convention == Convention.UpperCaseNames)
                    property.SetColumnName(property.Name.ToUpperInvariant());
                if (convention == Convention.ApplicationKeys && property.IsPrimaryKey())
                    property.ValueGenerated = Microsoft.EntityFrameworkCore.Metadata.ValueGenerated.Never;
            }
        }
    }

    private sealed class UpperCase() : ValueConverter<string, string>(text => text.ToUpperInvariant(), text => text);

    private sealed class StringToBytes() : StringToBytesConverter(System.Text.Encoding.UTF8);

    private sealed class RetryingStrategies(ExecutionStrategyDependencies dependencies) : IExecutionStrategyFactory
    {
        public IExecutionStrategy Create() => new NpgsqlRetryingExecutionStrategy(dependencies);
    }

    private sealed class ModelKeys : IModelCacheKeyFactory
    {
        public object Create(DbContext context, bool designTime) =>
            (((ConventionContext)context).Convention, designTime);
    }
}
