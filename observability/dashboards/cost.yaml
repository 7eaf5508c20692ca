title: Cost
question: What do the nodes cost a month at list prices, and who uses them?
folder: costs/with-dashboards/operations
panels:
  - title: Nodes by instance type
    unit: currencyUSD
    legend: "{{instance_type}}"
    query: 730 * sum by (instance_type) (node_total_hourly_cost{cluster="$cluster"})
  - title: Namespaces
    unit: currencyUSD
    legend: "{{namespace}}"
    query: 730 * namespace:cost_dollars:hourly{cluster="$cluster"}
  - title: Unused capacity
    unit: currencyUSD
    legend: "unused"
    query: 730 * (sum(node_total_hourly_cost{cluster="$cluster"}) - sum(namespace:cost_dollars:hourly{cluster="$cluster"}))
  - title: Services outside spot nodes
    unit: currencyUSD
    legend: "fallback"
    query: 730 * cluster:spot_fallback_dollars:hourly{cluster="$cluster"}
