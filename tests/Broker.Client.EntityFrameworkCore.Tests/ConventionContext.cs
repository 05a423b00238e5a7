using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata.Conventions;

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
    ApplicationKeys,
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

            foreach (var property in entity.GetProperties())
            {
                if (convention == Convention.UpperCaseNames)
                    property.SetColumnName(property.Name.ToUpperInvariant());
                if (convention == Convention.ApplicationKeys && property.IsPrimaryKey())
                    property.ValueGenerated = Microsoft.EntityFrameworkCore.Metadata.ValueGenerated.Never;
            }
        }
    }

    private sealed class ModelKeys : IModelCacheKeyFactory
    {
        public object Create(DbContext context, bool designTime) =>
            (((ConventionContext)context).Convention, designTime);
    }
}
