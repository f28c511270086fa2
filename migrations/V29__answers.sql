-- No table changes. The new version keeps an older node from replacing the functions that know answers and `belongs_to`.
SELECT 1;
